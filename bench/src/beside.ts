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
  readonly play: (cluster: Trio) => Promise<number>;
};

export type LargeBenchmarkOptions = {
  readonly rounds: number;
  /** Starts a cluster and loads the data that the requests operate on. */
  readonly start: (side: 0 | 1, round: number) => Promise<Trio>;
  readonly cases: readonly Case[];
};

/** The latency of the background clients, in milliseconds. */
type LatencyStats = Readonly<
  Record<keyof Waits, { readonly p99: number; readonly slowest: number }>
>;

type RoundResult = {
  readonly quiet: LatencyStats;
  readonly cases: readonly {
    readonly tookMs: number;
    readonly seen: LatencyStats;
    readonly elections: number;
  }[];
  /** The resident memory of the largest member, in MiB. */
  readonly memory: { readonly loaded: number; readonly played: number; readonly again: number };
  readonly restartMs: number;
};

/** How much a large request may add to the p99 latency of other clients. */
const addedLatencyMaxMs = 50;

export async function playLarge(
  context: Context,
  options: LargeBenchmarkOptions,
): Promise<readonly Figure[]> {
  const rounds = Math.min(context.rounds, options.rounds);
  const results = await turns({ ...context, rounds }, async (side, round): Promise<RoundResult> => {
    await using cluster = await options.start(side, round);
    const log = (text: string): void => context.say(`${cluster.side.name}: ${text}`);
    const afterLoad = rssMiB(cluster);
    log(`loaded: ${Math.round(afterLoad)} MiB a member`);
    const measurements = await measureRequests(context, cluster, options.cases, log);
    const afterRequests = rssMiB(cluster);
    const restartMs = await restarted(cluster);
    const memory = { loaded: afterLoad, played: afterRequests, again: rssMiB(cluster) };
    log(
      `${Math.round(afterRequests)} MiB; ${Math.round(memory.again)} after ${Math.round(restartMs)} ms of restart`,
    );
    return { ...measurements, memory, restartMs };
  });
  return toMetrics(results, options.cases);
}

async function measureRequests(
  { seconds }: Context,
  cluster: Trio,
  requests: readonly Case[],
  log: (text: string) => void,
): Promise<Pick<RoundResult, 'quiet' | 'cases'>> {
  using backgroundClients = new SteadyClients(cluster);
  // Warm up the background clients, whose code is not JIT-compiled yet.
  await backgroundClients.during(() => sleep(seconds * 1000));
  const baseline = toLatencyStats(
    (await backgroundClients.during(() => sleep(seconds * 1000))).waits,
  );
  log(`quiet: ${formatLatencyStats(baseline)}`);
  const requestResults: RoundResult['cases'][number][] = [];
  for (const { what: description, times, play: run } of requests) {
    const term = await fetchTerm(cluster);
    const { result: durationsMs, waits: latencies } = await backgroundClients.during(() =>
      repeat({ times, seconds }, () => run(cluster)).catch((error: unknown) => {
        log(`${description}: ${errorMessage(error)}`);
        return [Infinity];
      }),
    );
    const durationMs = median(durationsMs);
    const latency = toLatencyStats(latencies);
    const elections = (await fetchTerm(cluster)) - term;
    const durationText = `${durationsMs.length} x ${Math.round(durationMs)} ms`;
    log(`${description}: ${durationText}; ${formatLatencyStats(latency)}; ${elections} elections`);
    requestResults.push({ tookMs: durationMs, seen: latency, elections });
  }
  return { quiet: baseline, cases: requestResults };
}

/** Calls `run` `times` times, or for `seconds` if `times` is undefined. Returns the duration of each call. */
async function repeat(
  { times, seconds }: Pick<Case, 'times'> & Pick<Context, 'seconds'>,
  run: () => Promise<number>,
): Promise<number[]> {
  const deadline = performance.now() + seconds * 1000;
  const durationsMs: number[] = [];
  do durationsMs.push(await run());
  while (times === undefined ? performance.now() < deadline : durationsMs.length < times);
  return durationsMs;
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function rssMiB(cluster: Trio): number {
  return cluster.rssBytes() / 2 ** 20;
}

async function fetchTerm({ members }: Trio): Promise<number> {
  using client = new Caller(members[0]?.client ?? '');
  const { header } = await client.call(rpcs.range, { key: 'term' });
  return header?.raftTerm ?? 0;
}

function toLatencyStats(latencies: Waits): LatencyStats {
  const summarize = (latenciesMs: readonly number[]) => {
    return { p99: quantile(latenciesMs, 0.99), slowest: Math.max(...latenciesMs) };
  };
  return { writes: summarize(latencies.writes), reads: summarize(latencies.reads) };
}

function formatLatencyStats({ writes, reads }: LatencyStats): string {
  const format = ({ p99, slowest }: LatencyStats['writes']) =>
    `p99 ${rounded(p99)}, slowest ${rounded(slowest)} ms`;
  return `writes ${format(writes)}; reads ${format(reads)}`;
}

function toMetrics(
  results: Pair<readonly RoundResult[]>,
  requests: readonly Case[],
): readonly Figure[] {
  const countElections = (rounds: readonly RoundResult[]) => [
    sum(rounds, (round) => sum(round.cases, ({ elections }) => elections)),
  ];
  const memoryMetric = (
    description: string,
    select: (memoryMetric: RoundResult['memory']) => number,
  ): Figure =>
    figure(results, description, 'MiB', (round) => select(round.memory), { ratioMost: 1 });
  return [
    ...requests.map(({ what: description }, i) =>
      figure(results, description, 'ms', (round) => round.cases[i]?.tookMs ?? Number.NaN, {
        ratioMost: 1,
      }),
    ),
    {
      what: 'elections during these',
      unit: '',
      values: [countElections(results[0]), countElections(results[1])],
      goal: { most: 0 },
    },
    ...toLatencyMetrics(results, 'writes'),
    ...toLatencyMetrics(results, 'reads'),
    memoryMetric('memory of a member, loaded', ({ loaded: afterLoad }) => afterLoad),
    memoryMetric('after these requests', ({ played: afterRequests }) => afterRequests),
    memoryMetric('after a restart', ({ again: afterRestart }) => afterRestart),
    figure(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

/** Returns the background clients' latency metrics, both undisturbed and during the worst of the large requests. */
function toLatencyMetrics(
  results: Pair<readonly RoundResult[]>,
  kind: keyof Waits,
): readonly Figure[] {
  const baseline = figure(results, `other clients' ${kind}, p99, undisturbed`, 'ms', (round) => {
    return round.quiet[kind].p99;
  });
  const worst = (statistic: 'p99' | 'slowest') => (round: RoundResult) =>
    Math.max(...round.cases.map(({ seen: latency }) => latency[kind][statistic]));
  const p99Max = Math.round(median(baseline.values[0]) + addedLatencyMaxMs);
  return [
    baseline,
    figure(results, 'p99 during the worst of these', 'ms', worst('p99'), {
      most: p99Max,
      ratioMost: 1,
    }),
    figure(results, 'slowest, undisturbed', 'ms', (round) => round.quiet[kind].slowest),
    figure(results, 'slowest during the worst of these', 'ms', worst('slowest')),
  ];
}
