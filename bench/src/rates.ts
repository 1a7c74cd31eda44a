// Measures the request rate of both sides, in alternating rounds of a few seconds.
import { withOwnCores } from './cores.js';
import { figure, turns } from './row.js';
import type { Context, Figure, Goal, Pair } from './row.js';
import type { Trio } from './trio.js';
import type { LoadResult } from './wrk.js';

/** The goal for writes when the members share one core. docs/benchmarks.md explains why it is not higher. */
export const writesOnOneCore: Goal = { ratioLeast: 1.4 };

export type RateOptions = {
  /** Sends requests as fast as the members can respond. */
  readonly ask: (cluster: Trio, seconds: number) => Promise<LoadResult>;
  readonly rate: Goal;
  readonly p99?: Goal | undefined;
  /** The goal for the rate when the members run on a core of their own. */
  readonly onOneCore?: Goal | undefined;
};

type RateResult = LoadResult & { readonly cpuMicros: number };

export async function measureRates(
  context: Context,
  clusters: Pair<Trio>,
  { ask: runLoad, rate: rateGoal, p99: p99Goal, onOneCore: oneCoreGoal }: RateOptions,
): Promise<readonly Figure[]> {
  const measure = (): Promise<Pair<readonly RateResult[]>> =>
    turns(context, async (side) => {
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
    figure(results, 'requests', '/s', rateOf, rateGoal),
    figure(results, 'p50', 'ms', ({ p50Ms }) => p50Ms),
    figure(results, 'p99', 'ms', ({ p99Ms }) => p99Ms, p99Goal),
    figure(results, 'CPU', 'µs/request', ({ cpuMicros }) => cpuMicros),
  ];
  // The one-core goal applies only against etcd. Two Corral versions are compared by their CPU time
  // instead.
  if (oneCoreGoal === undefined || clusters[1].side.version === undefined) return metrics;
  const pinnedResults = await withOwnCores(clusters, measure);
  return [
    ...metrics,
    figure(pinnedResults, 'requests, members on one core', '/s', rateOf, oneCoreGoal),
  ];
}
