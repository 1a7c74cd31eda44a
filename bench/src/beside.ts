// Large requests, and what others see of them: while one goes on, a process of its own writes and reads single keys of
// all members. One side at a time has the machine, since members that hold much take much of it even idle.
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

/** A kind of large request. */
export type Case = {
  readonly what: string;
  /**
   * How often it is played; by default until the seconds of a turn are over. One that adds to the store needs a
   * number: else the quicker side, or a longer turn, leaves more for all that is measured behind it.
   */
  readonly times?: number | undefined;
  /** Milliseconds that the request took. Rejects when it was refused, which counts as endless. */
  readonly play: (trio: Trio) => Promise<number>;
};

export type Large = {
  readonly rounds: number;
  /** Members that hold what the requests are about. */
  readonly start: (side: 0 | 1, round: number) => Promise<Trio>;
  readonly cases: readonly Case[];
};

/** How long others waited, in milliseconds. */
type Seen = Readonly<Record<keyof Waits, { readonly p99: number; readonly slowest: number }>>;

type Turn = {
  readonly quiet: Seen;
  readonly cases: readonly {
    readonly tookMs: number;
    readonly seen: Seen;
    readonly elections: number;
  }[];
  /** MiB of the largest member. */
  readonly memory: { readonly loaded: number; readonly played: number; readonly again: number };
  readonly restartMs: number;
};

/** By so much a large request may delay the others. */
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
  // Their program is new to what it does.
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

/** Plays it so many times, or else until the seconds are over; what it took each time. */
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

/** The waits of single requests: quiet, and in the worst of the cases. */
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
