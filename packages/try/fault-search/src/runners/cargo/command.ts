// Parses the command line of `cargo test`, and the arguments that it passes to Rust's test harness.
import { basename } from 'node:path';

export type Command = {
  /** The arguments up to and including `test`. */
  readonly head: readonly string[];
  /**
   * Cargo's options and the test filter. `--message-format` is removed, and the targets are adjusted to exclude
   * doctests.
   */
  readonly options: readonly string[];
  readonly harnessArgs: readonly string[];
};

const targetFlagPattern = /^--(?:lib|all-targets|bins?|tests?|examples?|bench(?:es)?)(?:=|$)/;
const otherModeFlags = ['--no-run', '--doc', '--help', '-h', '--list'];

export function parseCommand(command: readonly string[]): Command | undefined {
  if (basename(command[0] ?? '') !== 'cargo') return undefined;
  const verb = command.findIndex(
    (arg, i) =>
      i > 0 && !/^[+-]/.test(arg) && !/^(?:--config|--color|-Z|-C)$/.test(command[i - 1] ?? ''),
  );
  if (command[verb] !== 'test' && command[verb] !== 't') return undefined;
  const end = command.includes('--') ? command.indexOf('--') : command.length;
  const harnessArgs = command.slice(end + 1);
  if (command.some((arg) => otherModeFlags.includes(arg)) || harnessArgs.includes('--bench')) {
    return undefined;
  }
  const options = command
    .slice(verb + 1, end)
    .filter(
      (arg, i, all) => !arg.startsWith('--message-format') && all[i - 1] !== '--message-format',
    );
  // Pass `--tests` unless the user has chosen targets. It selects Cargo's default targets without the doctests.
  const targets = options.some((arg) => targetFlagPattern.test(arg)) ? [] : ['--tests'];
  return { head: command.slice(0, verb + 1), options: [...targets, ...options], harnessArgs };
}

const flagsWithValue = [
  '--skip',
  '--test-threads',
  '--format',
  '--color',
  '--logfile',
  '--shuffle-seed',
  '-Z',
];
/** The flags to remove. They change the output that Corral parses, or write a file that parallel runs would share. */
const droppedFlags = ['--format', '--quiet', '-q', '--logfile', '--list'];

/**
 * Splits the arguments of the test harness into two lists. `filters` are only used to list the tests. `forwarded`
 * are used both to list the tests and to run a single one.
 */
export function parseHarnessArgs(args: readonly string[]): {
  filters: string[];
  forwarded: string[];
} {
  const filters: string[] = [];
  const forwarded: string[] = [];
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [name = ''] = arg.split('=');
    const flagAndValue = flagsWithValue.includes(arg) ? [arg, ...rest.splice(0, 1)] : [arg];
    if (arg === '--') filters.push(arg, ...rest.splice(0));
    else if (!arg.startsWith('-') || name === '--skip' || name === '--exact')
      filters.push(...flagAndValue);
    else if (!droppedFlags.includes(name)) forwarded.push(...flagAndValue);
  }
  return { filters, forwarded };
}
