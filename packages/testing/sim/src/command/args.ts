// Parses the command line into a `Command`. Passing an option that does not apply to the command is
// an error.
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { faultKinds } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import { profileNames } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';

const commandNames = ['seeds', 'search', 'run', 'crash-points', 'corruption', 'scale'] as const;

/** The options that a command other than `seeds` shares with it. */
const sharedOptions = { search: ['seeds', 'minutes', 'out'], run: ['out'] };

export type Command = {
  readonly kind: (typeof commandNames)[number];
  /** The script, for the `run` command only. */
  readonly file: string;
  /** The directory for the page and the script. If undefined, a temporary directory is created. */
  readonly outDir: string | undefined;
  /** True if the search of the Raft core takes the first half of the time limit. */
  readonly searchesFirst: boolean;
  readonly from: number;
  /** The last seed. Infinity means that seeds run until the time limit. */
  readonly to: number;
  /** The time limit. If undefined, the whole range of seeds runs. */
  readonly minutes: number | undefined;
  readonly jobs: number;
  readonly profile: ProfileName;
  /** Overrides for the simulation options that the seed would otherwise choose. */
  readonly settings: Partial<SimOptions>;
  readonly trace: boolean;
  readonly shrink: boolean;
  readonly output: 'text' | 'json';
  /** The number of fleet workers, for the `scale` command only. */
  readonly workers: number;
  /** The number of members, for the `scale` command only. */
  readonly members: number;
};

type ParseResult =
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'help' }
  | { readonly kind: 'usage-error'; readonly message: string };

export const usage = `corral-sim: deterministic simulation of a cluster of Corral's etcd, with fault injection

Members run in one process on a virtual clock, network and disk. The seed determines the whole run.

Usage:
  corral-sim [--minutes M]      Search the Raft core, then simulate whole members, for M minutes in all
                                (default: 1). With --seed, --profile or --settings, only simulate
  corral-sim --seed N           Simulate one seed
  corral-sim --seeds FROM..TO   Simulate a range of seeds
  corral-sim search             Search the Raft core for a violation, and reduce it to a short script.
                                Takes --seed, --seeds and --minutes (default: 0.5)
  corral-sim run FILE           Run a scenario script against the Raft core, and draw it
  corral-sim crash-points       Crash a member at each of its disk operations, and check its recovery
  corral-sim corruption         Corrupt a member's files at random, and check its recovery
  corral-sim scale              Measure the load that fleet workers put on a cluster

Options for running seeds:
  --jobs J          Number of parallel processes (default: 1)
  --profile NAME    Which faults and workload to use (default: swarm, a random mix of faults).
                    One of: ${profileNames.join(', ')}
  --settings JSON   Override settings that the seed would choose, such as '{"members":5}'
  --world JSON      Alias of --settings
  --trace           Print the faults, messages and requests of the first seed to stderr
  --out DIR         Where to write the page and the script, also for search and run
                    (default: a new temporary directory)
  --shrink          If a seed fails, search for simpler settings that fail in the same way

Options for scale:
  --workers N       Number of workers (default: 1000)
  --members M       Number of members (default: 3)

Options for all commands:
  --seed N          The random seed, except for run
  -o json           Print the result to stdout as JSON
  -h, --help        Show this help

Exit codes: 0 no violation, 2 invalid arguments or script, 9 an invariant was violated, 10 a bug in the simulator.
`;

/** `defaultSeed` is the first seed if the arguments do not specify one. */
export function parseCommand(args: readonly string[], defaultSeed: number): ParseResult {
  try {
    return parse(args, defaultSeed);
  } catch (error) {
    return { kind: 'usage-error', message: parseArgsErrorMessage(error) };
  }
}

function parse(args: readonly string[], defaultSeed: number): ParseResult {
  const stringOption = { type: 'string' } as const;
  const booleanOption = { type: 'boolean', default: false } as const;
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      seed: stringOption,
      seeds: stringOption,
      minutes: stringOption,
      jobs: stringOption,
      profile: stringOption,
      settings: stringOption,
      world: stringOption,
      trace: booleanOption,
      shrink: booleanOption,
      output: { ...stringOption, short: 'o' },
      out: stringOption,
      workers: stringOption,
      members: stringOption,
      help: { ...booleanOption, short: 'h' },
    },
  });
  if (values.help) return { kind: 'help' };
  const kind = parseChoice('command', positionals[0] ?? 'seeds', commandNames);
  const file = kind === 'run' ? positionals[1] : '';
  const extra = positionals[kind === 'run' ? 2 : 1];
  if (file === undefined) throw new Error('specify the script to run: corral-sim run FILE');
  if (extra !== undefined) throw new Error(`unexpected argument "${extra}"`);
  const shared = kind === 'search' || kind === 'run' ? sharedOptions[kind] : [];
  const { seed, seeds, minutes } = values;
  const unsupported = (
    ['seeds', 'minutes', 'jobs', 'profile', 'settings', 'world', 'trace', 'shrink', 'out'] as const
  ).find((name) => kind !== 'seeds' && !shared.includes(name) && Boolean(values[name]));
  if (unsupported !== undefined)
    throw new Error(`--${unsupported} cannot be used with the ${kind} command`);
  if (kind === 'run' && seed !== undefined) throw new Error('--seed has no effect on a script');
  for (const name of ['workers', 'members'] as const) {
    if (kind === 'scale' || values[name] === undefined) continue;
    throw new Error(`--${name} can only be used with the scale command`);
  }
  if (seed !== undefined && seeds !== undefined) {
    throw new Error('--seed and --seeds cannot be used together');
  }
  if (values.settings !== undefined && values.world !== undefined) {
    throw new Error('--world is an alias of --settings: pass only one of them');
  }
  const [from, to] =
    seeds === undefined
      ? [parseNumber('seed', seed) ?? defaultSeed, seed === undefined ? Infinity : undefined]
      : parseRange(seeds);
  const hasSeeds = (seed ?? seeds) !== undefined;
  const defaultMinutes = kind === 'search' ? 0.5 : 1;
  const timeLimit =
    parseNumber('minutes', minutes, 0.01) ?? (hasSeeds ? undefined : defaultMinutes);
  const command: Command = {
    kind,
    file,
    outDir: values.out,
    searchesFirst: !hasSeeds && (values.profile ?? values.settings ?? values.world) === undefined,
    from,
    to: to ?? (timeLimit === undefined ? from : Infinity),
    minutes: timeLimit,
    jobs: parseNumber('jobs', values.jobs, 1) ?? 1,
    profile: parseChoice('profile', values.profile ?? 'swarm', profileNames),
    settings: parseSettings(values.settings ?? values.world),
    trace: values.trace,
    shrink: values.shrink,
    output: parseChoice('output', values.output ?? 'text', ['text', 'json']),
    workers: parseNumber('workers', values.workers, 1) ?? 1_000,
    members: parseNumber('members', values.members, 1) ?? 3,
  };
  return { kind: 'command', command };
}

function parseNumber(name: string, text: string | undefined, min = 0): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  const hasValidType = name === 'minutes' || Number.isInteger(value);
  if (text.trim() !== '' && hasValidType && value >= min && value < 2 ** 32) return value;
  const expected = name === 'minutes' ? 'a number' : 'an integer';
  throw new Error(`--${name} must be ${expected} of at least ${min}, not "${text}"`);
}

function parseRange(text: string): [number, number] {
  const [from, to] = (/^(\d+)\.\.(\d+)$/.exec(text) ?? []).slice(1).map(Number);
  if (from === undefined || to === undefined || from > to) {
    throw new Error(`--seeds must be a range FROM..TO, such as 1..1000, not "${text}"`);
  }
  return [from, to];
}

function parseChoice<T extends string>(name: string, text: string, choices: readonly T[]): T {
  const match = choices.find((choice) => choice === text);
  if (match !== undefined) return match;
  throw new Error(`unknown ${name} "${text}". Choose one of: ${choices.join(', ')}`);
}

function parseSettings(text: string | undefined): Partial<SimOptions> {
  if (text === undefined) return {};
  let settings: unknown;
  try {
    settings = JSON.parse(text);
  } catch (error) {
    throw new Error(`--settings is not valid JSON: ${errorMessage(error)}`, { cause: error });
  }
  if (typeof settings !== 'object' || settings === null)
    throw new Error('--settings must be a JSON object');
  const { everyMs } = settings as Partial<SimOptions>;
  for (const kind of Object.keys(everyMs ?? {})) parseChoice('fault', kind, faultKinds);
  return settings;
}
