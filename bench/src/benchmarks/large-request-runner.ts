// Measures large requests and their effect on other clients. While a large request runs, a separate
// process writes and reads single keys on all members. Corral's cluster and the other one never run
// at the same time, because members with a large store load the host even when idle.
import { rpcs } from '@corral/v3-protocol';
import { errorMessage } from '@corral/kit';
import { GrpcClient } from '../clients/grpc-client.js';
import { median, quantile, formatNumber, sum } from '../harness/statistics.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Metric, PerSide } from '../harness/benchmark.js';
import { measureRestart } from './memory.js';
import { BackgroundClients } from '../clients/background-clients.js';
import type { Latencies } from '../clients/background-clients.js';
import type { BenchCluster } from '../harness/bench-cluster.js';

export type LargeRequest = {
  readonly description: string;
  /**
   * By default, the request is repeated until the round ends. One that adds data needs a fixed
   * count, or the faster side would add more and skew later measurements.
   */
  readonly times?: number | undefined;
  /** Returns the request's duration in milliseconds. A rejection is recorded as an infinite duration. */
  readonly run: (cluster: BenchCluster) => Promise<number>;
};

export type LargeBenchmarkOptions = {
  readonly rounds: number;
  /** Starts a cluster and loads the data that the requests operate on. */
  readonly start: (side: 0 | 1, round: number) => Promise<BenchCluster>;
  readonly requests: readonly LargeRequest[];
};

/** The latency of the background clients, in milliseconds. */
type LatencyStats = Readonly<
  Record<keyof Latencies, { readonly p99: number; readonly slowest: number }>
>;

type RoundResult = {
  readonly baseline: LatencyStats;
  readonly requests: readonly {
    readonly durationMs: number;
    readonly latency: LatencyStats;
    readonly elections: number;
  }[];
  /** The resident memory of the largest member, in MiB. */
  readonly memory: {
    readonly afterLoad: number;
    readonly afterRequests: number;
    readonly afterRestart: number;
  };
  readonly restartMs: number;
};

/** How much a large request may add to the p99 latency of other clients. */
const addedLatencyMaxMs = 50;

export async function runLargeBenchmark(
  context: BenchContext,
  options: LargeBenchmarkOptions,
): Promise<readonly Metric[]> {
  const rounds = Math.min(context.rounds, options.rounds);
  const results = await runRounds(
    { ...context, rounds },
    async (side, round): Promise<RoundResult> => {
      await using cluster = await options.start(side, round);
      const log = (text: string): void => context.log(`${cluster.side.name}: ${text}`);
      const afterLoad = rssMiB(cluster);
      log(`loaded: ${Math.round(afterLoad)} MiB a member`);
      const measurements = await measureRequests(context, cluster, options.requests, log);
      const afterRequests = rssMiB(cluster);
      const restartMs = await measureRestart(cluster);
      const memory = { afterLoad, afterRequests, afterRestart: rssMiB(cluster) };
      log(
        `${Math.round(afterRequests)} MiB; ${Math.round(memory.afterRestart)} after ${Math.round(restartMs)} ms of restart`,
      );
      return { ...measurements, memory, restartMs };
    },
  );
  return toMetrics(results, options.requests);
}

async function measureRequests(
  { seconds }: BenchContext,
  cluster: BenchCluster,
  requests: readonly LargeRequest[],
  log: (text: string) => void,
): Promise<Pick<RoundResult, 'baseline' | 'requests'>> {
  using backgroundClients = new BackgroundClients(cluster);
  // Warm up the background clients, whose code is not JIT-compiled yet.
  await backgroundClients.measureDuring(() => sleep(seconds * 1000));
  const baseline = toLatencyStats(
    (await backgroundClients.measureDuring(() => sleep(seconds * 1000))).latencies,
  );
  log(`baseline: ${formatLatencyStats(baseline)}`);
  const requestResults: RoundResult['requests'][number][] = [];
  for (const { description, times, run } of requests) {
    const term = await fetchTerm(cluster);
    const { result: durationsMs, latencies } = await backgroundClients.measureDuring(() =>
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
    requestResults.push({ durationMs, latency, elections });
  }
  return { baseline, requests: requestResults };
}

async function repeat(
  { times, seconds }: Pick<LargeRequest, 'times'> & Pick<BenchContext, 'seconds'>,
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

function rssMiB(cluster: BenchCluster): number {
  return cluster.rssBytes() / 2 ** 20;
}

async function fetchTerm({ members }: BenchCluster): Promise<number> {
  using client = new GrpcClient(members[0]?.clientUrl ?? '');
  const { header } = await client.call(rpcs.range, { key: 'term' });
  return header?.raftTerm ?? 0;
}

function toLatencyStats(latencies: Latencies): LatencyStats {
  const summarize = (latenciesMs: readonly number[]) => {
    return { p99: quantile(latenciesMs, 0.99), slowest: Math.max(...latenciesMs) };
  };
  return { writes: summarize(latencies.writes), reads: summarize(latencies.reads) };
}

function formatLatencyStats({ writes, reads }: LatencyStats): string {
  const format = ({ p99, slowest }: LatencyStats['writes']) =>
    `p99 ${formatNumber(p99)}, slowest ${formatNumber(slowest)} ms`;
  return `writes ${format(writes)}; reads ${format(reads)}`;
}

function toMetrics(
  results: PerSide<readonly RoundResult[]>,
  requests: readonly LargeRequest[],
): readonly Metric[] {
  const countElections = (rounds: readonly RoundResult[]) => [
    sum(rounds, (round) => sum(round.requests, ({ elections }) => elections)),
  ];
  const memoryMetric = (
    description: string,
    select: (memory: RoundResult['memory']) => number,
  ): Metric =>
    toMetric(results, description, 'MiB', (round) => select(round.memory), { ratioMost: 1 });
  return [
    ...requests.map(({ description }, i) =>
      toMetric(results, description, 'ms', (round) => round.requests[i]?.durationMs ?? Number.NaN, {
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
    memoryMetric('memory of a member, loaded', ({ afterLoad }) => afterLoad),
    memoryMetric('after these requests', ({ afterRequests }) => afterRequests),
    memoryMetric('after a restart', ({ afterRestart }) => afterRestart),
    toMetric(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

function toLatencyMetrics(
  results: PerSide<readonly RoundResult[]>,
  kind: keyof Latencies,
): readonly Metric[] {
  const baseline = toMetric(results, `other clients' ${kind}, p99, undisturbed`, 'ms', (round) => {
    return round.baseline[kind].p99;
  });
  const worst = (statistic: 'p99' | 'slowest') => (round: RoundResult) =>
    Math.max(...round.requests.map(({ latency }) => latency[kind][statistic]));
  const p99Max = Math.round(median(baseline.values[0]) + addedLatencyMaxMs);
  return [
    baseline,
    toMetric(results, 'p99 during the worst of these', 'ms', worst('p99'), {
      most: p99Max,
      ratioMost: 1,
    }),
    toMetric(results, 'slowest, undisturbed', 'ms', (round) => round.baseline[kind].slowest),
    toMetric(results, 'slowest during the worst of these', 'ms', worst('slowest')),
  ];
}
