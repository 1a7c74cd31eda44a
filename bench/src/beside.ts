// Measures large requests and their effect on other clients. While a large request runs, a separate
// process writes and reads single keys on all members. Only one side runs at a time, because
// members with a large store use much of the host even when idle.
import { rpcs } from '@corral/etcd3';
import { errorMessage } from '@corral/kit';
import { Caller } from './caller.js';
import { median, quantile, rounded, sum } from './numbers.js';
import { figure, turns } from './row.js';
import type { Context, Figure, Pair } from './row.js';
import { restarted } from './rows/memory.js';
import { SteadyClients } from './steady.js';
import type { Waits } from './steady.js';
import type { Trio } from './trio.js';

/** One kind of large request to measure. */
export type Case = {
  readonly what: string;
  /**
   * How many times to send the request. By default it is repeated for the duration of a round. A
   * request that adds data needs a fixed count, or else the faster side or a longer round would
   * leave more data for all later measurements.
   */
  readonly times?: number | undefined;
  /** Sends the request and returns its duration in milliseconds. If it rejects, the duration counts as infinite. */
  readonly play: (trio: Trio) => Promise<number>;
};

export type Large = {
  readonly rounds: number;
  /** Starts a cluster and loads the data that the requests operate on. */
  readonly start: (side: 0 | 1, round: number) => Promise<Trio>;
  readonly cases: readonly Case[];
};

/** The latency of the background clients, in milliseconds. */
type Seen = Readonly<Record<keyof Waits, { readonly p99: number; readonly slowest: number }>>;

type Turn = {
  readonly quiet: Seen;
  readonly cases: readonly {
    readonly tookMs: number;
    readonly seen: Seen;
    readonly elections: number;
  }[];
  /** The resident memory of the largest member, in MiB. */
  readonly memory: { readonly loaded: number; readonly played: number; readonly again: number };
  readonly restartMs: number;
};

/** How much a large request may add to the p99 latency of other clients. */
const slowerMostMs = 50;

export async function playLarge(context: Context, large: Large): Promise<readonly Figure[]> {
  const rounds = Math.min(context.rounds, large.rounds);
  const results = await turns({ ...context, rounds }, async (side, round): Promise<Turn> => {
    await using trio = await large.start(side, round);
    const say = (text: string): void => context.say(`${trio.side.name}: ${text}`);
    const loaded = mibOf(trio);
    say(`loaded: ${Math.round(loaded)} MiB a member`);
    const seen = await playCases(context, trio, large.cases, say);
    const played = mibOf(trio);
    const restartMs = await restarted(trio);
    const memory = { loaded, played, again: mibOf(trio) };
    say(
      `${Math.round(played)} MiB; ${Math.round(memory.again)} after ${Math.round(restartMs)} ms of restart`,
    );
    return { ...seen, memory, restartMs };
  });
  return figuresOf(results, large.cases);
}

async function playCases(
  { seconds }: Context,
  trio: Trio,
  cases: readonly Case[],
  say: (text: string) => void,
): Promise<Pick<Turn, 'quiet' | 'cases'>> {
  using others = new SteadyClients(trio);
  // Warm up the background clients, whose code is not JIT-compiled yet.
  await others.during(() => pause(seconds * 1000));
  const quiet = seenOf((await others.during(() => pause(seconds * 1000))).waits);
  say(`quiet: ${describe(quiet)}`);
  const played: Turn['cases'][number][] = [];
  for (const { what, times, play } of cases) {
    const term = await termOf(trio);
    const { result: eachMs, waits } = await others.during(() =>
      again({ times, seconds }, () => play(trio)).catch((error: unknown) => {
        say(`${what}: ${errorMessage(error)}`);
        return [Infinity];
      }),
    );
    const tookMs = median(eachMs);
    const seen = seenOf(waits);
    const elections = (await termOf(trio)) - term;
    const took = `${eachMs.length} x ${Math.round(tookMs)} ms`;
    say(`${what}: ${took}; ${describe(seen)}; ${elections} elections`);
    played.push({ tookMs, seen, elections });
  }
  return { quiet, cases: played };
}

/** Calls `run` `times` times, or for `seconds` if `times` is undefined. Returns the duration of each call. */
async function again(
  { times, seconds }: Pick<Case, 'times'> & Pick<Context, 'seconds'>,
  play: () => Promise<number>,
): Promise<number[]> {
  const end = performance.now() + seconds * 1000;
  const eachMs: number[] = [];
  do eachMs.push(await play());
  while (times === undefined ? performance.now() < end : eachMs.length < times);
  return eachMs;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function mibOf(trio: Trio): number {
  return trio.rssBytes() / 2 ** 20;
}

async function termOf({ members }: Trio): Promise<number> {
  using caller = new Caller(members[0]?.client ?? '');
  const { header } = await caller.call(rpcs.range, { key: 'term' });
  return header?.raftTerm ?? 0;
}

function seenOf(waits: Waits): Seen {
  const of = (list: readonly number[]) => {
    return { p99: quantile(list, 0.99), slowest: Math.max(...list) };
  };
  return { writes: of(waits.writes), reads: of(waits.reads) };
}

function describe({ writes, reads }: Seen): string {
  const of = ({ p99, slowest }: Seen['writes']) =>
    `p99 ${rounded(p99)}, slowest ${rounded(slowest)} ms`;
  return `writes ${of(writes)}; reads ${of(reads)}`;
}

function figuresOf(results: Pair<readonly Turn[]>, cases: readonly Case[]): readonly Figure[] {
  const electionsOf = (list: readonly Turn[]) => [
    sum(list, (turn) => sum(turn.cases, ({ elections }) => elections)),
  ];
  const memory = (what: string, of: (memory: Turn['memory']) => number): Figure =>
    figure(results, what, 'MiB', (turn) => of(turn.memory), { ratioMost: 1 });
  return [
    ...cases.map(({ what }, i) =>
      figure(results, what, 'ms', (turn) => turn.cases[i]?.tookMs ?? Number.NaN, { ratioMost: 1 }),
    ),
    {
      what: 'elections during these',
      unit: '',
      values: [electionsOf(results[0]), electionsOf(results[1])],
      goal: { most: 0 },
    },
    ...waitsOf(results, 'writes'),
    ...waitsOf(results, 'reads'),
    memory('memory of a member, loaded', ({ loaded }) => loaded),
    memory('after these requests', ({ played }) => played),
    memory('after a restart', ({ again }) => again),
    figure(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

/** Returns the background clients' latency metrics, both undisturbed and during the worst of the large requests. */
function waitsOf(results: Pair<readonly Turn[]>, kind: keyof Waits): readonly Figure[] {
  const quiet = figure(results, `other clients' ${kind}, p99, undisturbed`, 'ms', (turn) => {
    return turn.quiet[kind].p99;
  });
  const worst = (of: 'p99' | 'slowest') => (turn: Turn) =>
    Math.max(...turn.cases.map(({ seen }) => seen[kind][of]));
  const most = Math.round(median(quiet.values[0]) + slowerMostMs);
  return [
    quiet,
    figure(results, 'p99 during the worst of these', 'ms', worst('p99'), { most, ratioMost: 1 }),
    figure(results, 'slowest, undisturbed', 'ms', (turn) => turn.quiet[kind].slowest),
    figure(results, 'slowest during the worst of these', 'ms', worst('slowest')),
  ];
}
