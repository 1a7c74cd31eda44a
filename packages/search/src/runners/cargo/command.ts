// The command line of `cargo test`, and the arguments that it passes to Rust's test harness.
import { basename } from 'node:path';

export type Command = {
  /** Up to and including `test`. */
  readonly head: readonly string[];
  /** Cargo's options and the filter. They select no doctests, and no format of messages. */
  readonly options: readonly string[];
  readonly forHarness: readonly string[];
};

const selectsTargets = /^--(?:lib|all-targets|bins?|tests?|examples?|bench(?:es)?)(?:=|$)/;
const runsNoTests = ['--no-run', '--doc', '--help', '-h', '--list'];

export function parseCommand(command: readonly string[]): Command | undefined {
  if (basename(command[0] ?? '') !== 'cargo') return undefined;
  const verb = command.findIndex(
    (word, i) =>
      i > 0 && !/^[+-]/.test(word) && !/^(?:--config|--color|-Z|-C)$/.test(command[i - 1] ?? ''),
  );
  if (command[verb] !== 'test' && command[verb] !== 't') return undefined;
  const end = command.includes('--') ? command.indexOf('--') : command.length;
  const forHarness = command.slice(end + 1);
  if (command.some((word) => runsNoTests.includes(word)) || forHarness.includes('--bench')) {
    return undefined;
  }
  const options = command
    .slice(verb + 1, end)
    .filter(
      (word, i, all) => !word.startsWith('--message-format') && all[i - 1] !== '--message-format',
    );
  // `--tests` is the default selection without the doctests.
  const targets = options.some((word) => selectsTargets.test(word)) ? [] : ['--tests'];
  return { head: command.slice(0, verb + 1), options: [...targets, ...options], forHarness };
}

const withValue = [
  '--skip',
  '--test-threads',
  '--format',
  '--color',
  '--logfile',
  '--shuffle-seed',
  '-Z',
];
/** These change the output that we read, or write a file that parallel runs would share. */
const dropped = ['--format', '--quiet', '-q', '--logfile', '--list'];

/** `filters` select the tests of the list; `kept` also goes to the run of one test. */
export function parseHarnessArgs(args: readonly string[]): { filters: string[]; kept: string[] } {
  const filters: string[] = [];
  const kept: string[] = [];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [name = ''] = word.split('=');
    const words = withValue.includes(word) ? [word, ...rest.splice(0, 1)] : [word];
    if (word === '--') filters.push(word, ...rest.splice(0));
    else if (!word.startsWith('-') || name === '--skip' || name === '--exact')
      filters.push(...words);
    else if (!dropped.includes(name)) kept.push(...words);
  }
  return { filters, kept };
}
