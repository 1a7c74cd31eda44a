// Measures the request rate of both sides, in alternating rounds of a few seconds.
import { withOwnCores } from './cores.js';
import { figure, turns } from './row.js';
import type { Context, Figure, Goal, Pair } from './row.js';
import type { Trio } from './trio.js';
import type { LoadResult } from './wrk.js';

/** The goal for writes when the members share one core. docs/benchmarks.md explains why it is not higher. */
export const writesOnOneCore: Goal = { ratioLeast: 1.4 };

export type Rates = {
  /** Sends requests as fast as the members can respond. */
  readonly ask: (trio: Trio, seconds: number) => Promise<LoadResult>;
  readonly rate: Goal;
  readonly p99?: Goal | undefined;
  /** The goal for the rate when the members run on a core of their own. */
  readonly onOneCore?: Goal | undefined;
};

type Measured = LoadResult & { readonly cpuMicros: number };

export async function measureRates(
  context: Context,
  trios: Pair<Trio>,
  { ask, rate, p99, onOneCore }: Rates,
): Promise<readonly Figure[]> {
  const measure = (): Promise<Pair<readonly Measured[]>> =>
    turns(context, async (side) => {
      const trio = trios[side];
      const before = trio.cpuMs();
      const result = await ask(trio, context.seconds);
      if (result.errors > 0) throw new Error(`${trio.side.name}: ${result.errors} requests failed`);
      return { ...result, cpuMicros: ((trio.cpuMs() - before) * 1000) / result.requests };
    });
  const rateOf = ({ perSecond }: Measured): number => perSecond;
  const results = await measure();
  const figures = [
    figure(results, 'requests', '/s', rateOf, rate),
    figure(results, 'p50', 'ms', ({ p50Ms }) => p50Ms),
    figure(results, 'p99', 'ms', ({ p99Ms }) => p99Ms, p99),
    figure(results, 'CPU', 'µs/request', ({ cpuMicros }) => cpuMicros),
  ];
  // The one-core goal applies only against etcd. Two Corral versions are compared by their CPU time
  // instead.
  if (onOneCore === undefined || trios[1].side.version === undefined) return figures;
  const apart = await withOwnCores(trios, measure);
  return [...figures, figure(apart, 'requests, members on one core', '/s', rateOf, onOneCore)];
}
