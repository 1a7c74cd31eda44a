// Finds out what the last word of an unfinished command line is for, from commander's definitions.
import type { Argument, Command, Option } from 'commander';
import { findSubcommand, normalizeArgs } from '../../args/normalize.js';

export type PartialLine = {
  readonly command: Command;
  /** The word at the cursor, which may be empty. */
  readonly word: string;
  /** The option whose value the word is, as in `--name WORD`, or contains, as in `--name=a`. */
  readonly option: Option | undefined;
  /** The argument that a positional word would be. */
  readonly argument: Argument | undefined;
  readonly positionals: readonly string[];
  /** The value of `--name`. */
  readonly clusterName: string | undefined;
};

/** The last word may have an open quote. */
const wordPattern = /(?:\\.|'[^']*'?|"(?:\\.|[^"\\])*"?|[^\s'"\\])+/gs;
/** The arguments that take the rest of the line for another program. */
const childArguments = ['command', 'args'];

/** Returns undefined if the word belongs to another program, or follows an unknown command. */
export function parsePartialLine(program: Command, line: string): PartialLine | undefined {
  // The extra character makes an empty word at the cursor count as a word.
  const words = (`${line}_`.match(wordPattern) ?? []).map((text) => text.replace(/['"\\]/g, ''));
  const word = (words.pop() ?? '').slice(0, -1);
  const positionals: string[] = [];
  let command = program;
  let option: Option | undefined;
  let clusterName: string | undefined;
  for (const arg of normalizeArgs(program, words.slice(1)).flatMap(splitOption)) {
    if (option !== undefined) {
      if (option.long === '--name') clusterName = arg;
      option = undefined;
    } else if (arg === '--') return undefined;
    else if (/^-./.test(arg)) option = findValueOption(command, arg);
    else if (command.commands.length > 0) {
      const subcommand = findSubcommand(command, arg);
      if (subcommand === undefined) return undefined;
      command = subcommand;
    } else if (childArguments.includes(findArgument(command, positionals.length)?.name() ?? ''))
      return undefined;
    else positionals.push(arg);
  }
  const [flag = '', value] = splitOption(word);
  if (value !== undefined) option ??= findValueOption(command, flag);
  const argument = findArgument(command, positionals.length);
  return { command, word, option, argument, positionals, clusterName };
}

function splitOption(arg: string): readonly string[] {
  return /^(--[^=]+)=(.*)$/s.exec(arg)?.slice(1) ?? [arg];
}

/** Searches the subcommands too, because an option may come before its command. */
function findValueOption(command: Command, flag: string): Option | undefined {
  return [command, ...command.commands]
    .flatMap(({ options }) => options)
    .find(({ required, short, long }) => required && (short === flag || long === flag));
}

function findArgument({ registeredArguments }: Command, index: number): Argument | undefined {
  return registeredArguments[index] ?? registeredArguments.find(({ variadic }) => variadic);
}
