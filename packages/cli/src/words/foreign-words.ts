// Finds where another program's arguments start on a command line, as in
// `exec NODE -n NAME -- CMD ARGS`.
import type { Command } from 'commander';

/**
 * Inserts `--` before the arguments that belong to the program that a command runs. This applies
 * only to commands whose last argument is `<command...>` or `[command...]`. Corral's options may
 * appear anywhere before that point.
 * An existing `--` is kept. Otherwise the program starts at the first argument that is neither an
 * option nor one of the command's earlier positionals.
 */
export function delimitForeignWords(program: Command, words: readonly string[]): readonly string[] {
  const command = program.commands.find((one) => one.name() === words[0]);
  const last = command?.registeredArguments.at(-1);
  if (command === undefined || last?.name() !== 'command') return words;
  let places = command.registeredArguments.length - 1;
  for (let i = 1; i < words.length; i += 1) {
    const word = words[i] ?? '';
    if (word === '--') return words;
    if (word.startsWith('-') && word !== '-') {
      if (takesNextWord(command, word)) i += 1;
    } else if (places > 0) places -= 1;
    else return [...words.slice(0, i), '--', ...words.slice(i)];
  }
  return words;
}

/** True for `-n NAME` and `--name NAME`. False for `-nNAME`, `--name=NAME` and boolean flags. */
function takesNextWord(command: Command, word: string): boolean {
  const option = command.options.find((one) => one.short === word || one.long === word);
  return option?.required === true;
}
