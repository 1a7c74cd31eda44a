// Parses the command line into a `Command`. An option that does not apply is an error, never
// silently ignored.
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { faultKinds } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import { profileNames } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';

export type Command = {
  readonly kind: 'seeds' | 'crash-points' | 'corruption' | 'scale';
  readonly from: number;
  /** The last seed. Infinity means that seeds run until the time limit. */
  readonly to: number;
  /** The time limit. Undefined means that all seeds are run. */
  readonly minutes: number | undefined;
  readonly jobs: number;
  readonly profile: ProfileName;
  /** Overrides for the settings that a seed chooses. */
  readonly world: Partial<SimOptions>;
  readonly trace: boolean;
  readonly shrink: boolean;
  readonly output: 'text' | 'json';
  /** `workers` and `members` apply only to the `scale` command. */
  readonly workers: number;
  readonly members: number;
};

export type Parsed =
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'help' }
  | { readonly kind: 'mistake'; readonly message: string };

export const usage = `corral-sim: deterministic simulation of a cluster of Corral's etcd, with fault injection

Members run in one process on a virtual clock, network and disk. The seed determines the whole run.

Usage:
  corral-sim --seed N           Run one seed
  corral-sim --seeds FROM..TO   Run a range of seeds
  corral-sim --minutes M        Run seeds for M minutes, starting at --seed or at a random seed
  corral-sim crash-points       Crash a member at each of its disk operations, and check its recovery
  corral-sim corruption         Corrupt a member's files at random, and check its recovery
  corral-sim scale              Measure the load that fleet workers put on a cluster

Options for running seeds:
  --jobs J          Number of parallel processes (default: 1)
  --profile NAME    Which faults and workload to use (default: swarm, a random mix of faults).
                    One of: ${profileNames.join(', ')}
  --settings JSON   Override settings that the seed would choose, such as '{"members":5}'
  --world JSON      Alias of --settings
  --trace           Print the event log of the first seed to stderr
  --shrink          If a seed fails, search for simpler settings that fail in the same way

Options for scale:
  --workers N       Number of workers (default: 1000)
  --members M       Number of members (default: 3)

Options for all commands:
  --seed N          The random seed
  -o json           Print the result to stdout as JSON
  -h, --help        Show this help

Exit codes: 0 no violation, 2 invalid arguments, 9 an invariant was violated, 10 a bug in the simulator.
`;

/** Parses the arguments. `defaultSeed` is the first seed if they do not specify one. */
export function parseCommand(words: readonly string[], firstSeed: number): Parsed {
  try {
    return parse(words, firstSeed);
  } catch (error) {
    return { kind: 'mistake', message: parseArgsErrorMessage(error) };
  }
}

function parse(words: readonly string[], firstSeed: number): Parsed {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean', default: false } as const;
  const { values, positionals } = parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      seed: text,
      seeds: text,
      minutes: text,
      jobs: text,
      profile: text,
      settings: text,
      world: text,
      trace: flag,
      shrink: flag,
      output: { ...text, short: 'o' },
      workers: text,
      members: text,
      help: { ...flag, short: 'h' },
    },
  });
  if (values.help) return { kind: 'help' };
  const kind = kindOf(positionals);
  const { seed, seeds, minutes } = values;
  const ignored = (
    ['seeds', 'minutes', 'jobs', 'profile', 'settings', 'world', 'trace', 'shrink'] as const
  ).find((name) => kind !== 'seeds' && values[name] !== undefined && values[name] !== false);
  if (ignored !== undefined)
    throw new Error(`--${ignored} cannot be used with the ${kind} command`);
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
      ? [number('seed', seed) ?? firstSeed, seed === undefined ? Infinity : undefined]
      : range(seeds);
  const time = number('minutes', minutes, 0.01);
  if (kind === 'seeds' && seed === undefined && seeds === undefined && time === undefined) {
    throw new Error('specify which seeds to run: --seed N, --seeds FROM..TO or --minutes M');
  }
  const command: Command = {
    kind,
    from,
    to: to ?? (time === undefined ? from : Infinity),
    minutes: time,
    jobs: number('jobs', values.jobs, 1) ?? 1,
    profile: oneOf('profile', values.profile ?? 'swarm', profileNames),
    world: worldOf(values.settings ?? values.world),
    trace: values.trace,
    shrink: values.shrink,
    output: oneOf('output', values.output ?? 'text', ['text', 'json']),
    workers: number('workers', values.workers, 1) ?? 1_000,
    members: number('members', values.members, 1) ?? 3,
  };
  return { kind: 'command', command };
}

function kindOf([word, more]: readonly string[]): Command['kind'] {
  if (more !== undefined) throw new Error(`unexpected argument "${more}"`);
  if (word === undefined) return 'seeds';
  return oneOf('command', word, ['seeds', 'crash-points', 'corruption', 'scale'] as const);
}

function number(name: string, text: string | undefined, least = 0): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  const whole = name === 'minutes' || Number.isInteger(value);
  if (text.trim() !== '' && whole && value >= least && value < 2 ** 32) return value;
  const what = name === 'minutes' ? 'a number' : 'an integer';
  throw new Error(`--${name} must be ${what} of at least ${least}, not "${text}"`);
}

function range(text: string): [number, number] {
  const [from, to] = (/^(\d+)\.\.(\d+)$/.exec(text) ?? []).slice(1).map(Number);
  if (from === undefined || to === undefined || from > to) {
    throw new Error(`--seeds must be a range FROM..TO, such as 1..1000, not "${text}"`);
  }
  return [from, to];
}

function oneOf<T extends string>(name: string, text: string, known: readonly T[]): T {
  const found = known.find((one) => one === text);
  if (found !== undefined) return found;
  throw new Error(`unknown ${name} "${text}". Choose one of: ${known.join(', ')}`);
}

function worldOf(text: string | undefined): Partial<SimOptions> {
  if (text === undefined) return {};
  let world: unknown;
  try {
    world = JSON.parse(text);
  } catch (error) {
    throw new Error(`--settings is not valid JSON: ${errorMessage(error)}`, { cause: error });
  }
  if (typeof world !== 'object' || world === null)
    throw new Error('--settings must be a JSON object');
  const { everyMs } = world as Partial<SimOptions>;
  for (const kind of Object.keys(everyMs ?? {})) oneOf('fault', kind, faultKinds);
  return world;
}
