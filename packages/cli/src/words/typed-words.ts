// Normalizes a command line into the order and spelling that the command tree expects.
import type { Command } from 'commander';

/** Finds a subcommand by its name or an alias. */
export function commandNamed(group: Command, word: string): Command | undefined {
  return group.commands.find((one) => one.name() === word || one.aliases().includes(word));
}

/**
 * Rewrites `-n second status` to `status -n second`, `nodes` to `node ls`, and `--version` or a
 * lone `-v` to `version`. Other command lines are unchanged.
 */
export function sortWords(program: Command, words: readonly string[]): readonly string[] {
  const [first = '', second = ''] = words;
  if (first === '--version' || (['-v', '-V'].includes(first) && words.length === 1)) {
    return ['version', ...words.slice(1)];
  }
  const options = leadingOptions(program, words);
  if (options > 0 && options < words.length) {
    const rest = words.slice(options);
    const depth = Math.max(1, depthOf(program, rest));
    return [...rest.slice(0, depth), ...words.slice(0, options), ...rest.slice(depth)];
  }
  const group = program.commands.find((one) => `${one.name()}s` === first);
  const list = group && commandNamed(group, 'ls');
  if (group === undefined || list === undefined) return words;
  const isWhole = commandNamed(group, second) !== undefined;
  return [group.name(), ...(isWhole ? [] : [list.name()]), ...words.slice(1)];
}

/** Counts the option arguments before the command. Returns 0 if they request help. */
function leadingOptions(program: Command, words: readonly string[]): number {
  const withValue = new Set(
    program.commands
      .flatMap((one) => [one, ...one.commands])
      .flatMap(({ options }) => options.filter((option) => option.required))
      .flatMap(({ short, long }) => [short, long]),
  );
  let i = 0;
  while (words[i]?.startsWith('-') === true) {
    if (['-h', '--help', '--'].includes(words[i] ?? '')) return 0;
    i += withValue.has(words[i]) ? 2 : 1;
  }
  return i;
}

/** Counts the leading arguments that name a command, such as two for `check run`. */
function depthOf(program: Command, words: readonly string[]): number {
  let command: Command | undefined = program;
  for (const [i, word] of words.entries()) {
    command = commandNamed(command, word);
    if (command === undefined) return i;
  }
  return words.length;
}
