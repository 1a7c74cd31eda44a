// Measures the request rates of Corral and the implementation that it is compared with, in
// alternating rounds of a few seconds.
import { withPinnedCores } from '../harness/cpu-pinning.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Metric, Goal, PerSide } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';
import type { LoadResult } from '../clients/wrk.js';

/** The write throughput goal for members that share one core. */
export const oneCoreWriteGoal: Goal = { ratioLeast: 1.4 };

export type RateOptions = {
  /** Sends requests as fast as the members can respond. */
  readonly runLoad: (cluster: BenchCluster, seconds: number) => Promise<LoadResult>;
  readonly rateGoal: Goal;
  readonly p99Goal?: Goal | undefined;
  /** The throughput goal when all members are pinned to one core that nothing else in the benchmark uses. */
  readonly oneCoreGoal?: Goal | undefined;
};

type RateResult = LoadResult & { readonly cpuMicros: number };

export async function measureRates(
  context: BenchContext,
  clusters: PerSide<BenchCluster>,
  { runLoad, rateGoal, p99Goal, oneCoreGoal }: RateOptions,
): Promise<readonly Metric[]> {
  const measure = (): Promise<PerSide<readonly RateResult[]>> =>
    runRounds(context, async (side) => {
      const cluster = clusters[side];
      const cpuMsBefore = cluster.cpuMs();
      const result = await runLoad(cluster, context.seconds);
      if (result.errors > 0)
        throw new Error(`${cluster.side.name}: ${result.errors} requests failed`);
      return { ...result, cpuMicros: ((cluster.cpuMs() - cpuMsBefore) * 1000) / result.requests };
    });
  const rateOf = ({ perSecond }: RateResult): number => perSecond;
  const results = await measure();
  const metrics = [
    toMetric(results, 'requests', '/s', rateOf, rateGoal),
    toMetric(results, 'p50', 'ms', ({ p50Ms }) => p50Ms),
    toMetric(results, 'p99', 'ms', ({ p99Ms }) => p99Ms, p99Goal),
    toMetric(results, 'CPU', 'µs/request', ({ cpuMicros }) => cpuMicros),
  ];
  // Measure on one core only when comparing with etcd, the only side that has a `version`. Two
  // Corral commits are compared by their CPU time instead.
  if (oneCoreGoal === undefined || clusters[1].side.version === undefined) return metrics;
  const pinnedResults = await withPinnedCores(clusters, measure);
  return [
    ...metrics,
    toMetric(pinnedResults, 'requests, members on one core', '/s', rateOf, oneCoreGoal),
  ];
}
