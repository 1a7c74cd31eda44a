// Parses an unfinished command line for shell completion. It uses commander's definitions to find the
// command, option or argument that the last word belongs to.
import type { Argument, Command, Option } from 'commander';
import { findSubcommand, normalizeArgs } from '../../args/normalize.js';

export type PartialLine = {
  readonly command: Command;
  /** The word at the cursor, which may be empty. */
  readonly word: string;
  /** The option whose value is being completed, as in `--name WORD` or `--name=WORD`. */
  readonly option: Option | undefined;
  /** The positional argument that the command expects at the cursor. */
  readonly argument: Argument | undefined;
  readonly positionals: readonly string[];
  /** The value of `--name`. */
  readonly clusterName: string | undefined;
};

/** Matches one shell word. Closing quotes are optional, because the last word may be unfinished. */
const wordPattern = /(?:\\.|'[^']*'?|"(?:\\.|[^"\\])*"?|[^\s'"\\])+/gs;
/** The names of the positional arguments that pass the rest of the command line to another program. */
const childArguments = ['command', 'args'];

/**
 * Parses the command line up to the cursor. Returns undefined if the word at the cursor belongs to another
 * program, or follows an unknown command.
 */
export function parsePartialLine(program: Command, line: string): PartialLine | undefined {
  // Append `_`, so that the pattern matches the word at the cursor even if that word is still empty.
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

/**
 * Finds the option named `flag` among the options that take a value. Searches the subcommands too, because an
 * option may come before its command.
 */
function findValueOption(command: Command, flag: string): Option | undefined {
  return [command, ...command.commands]
    .flatMap(({ options }) => options)
    .find(({ required, short, long }) => required && (short === flag || long === flag));
}

function findArgument({ registeredArguments }: Command, index: number): Argument | undefined {
  return registeredArguments[index] ?? registeredArguments.find(({ variadic }) => variadic);
}
