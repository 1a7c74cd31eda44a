// Defines a benchmark (one row of the results table), its metrics and their goals.
import type { Api, Side, BenchCluster } from './bench-cluster.js';

/**
 * The limits that a metric must meet. All that are set apply. Ratios are Corral's value divided by
 * the other side's. The field names are those of results.json.
 */
export type Goal = {
  /** The minimum ratio. */
  readonly ratioLeast?: number;
  /** The maximum ratio. */
  readonly ratioMost?: number;
  /** An absolute maximum for Corral's value. */
  readonly most?: number;
};

/** One value for each side. Corral is first, and etcd or another commit is second. */
export type PerSide<T> = readonly [ours: T, theirs: T];

export type Metric = {
  /** The metric's name, such as "requests" or "p99". */
  readonly what: string;
  readonly unit: string;
  /** Each side's value in each round. */
  readonly values: PerSide<readonly number[]>;
  readonly goal?: Goal | undefined;
};

export type BenchContext = {
  readonly sides: PerSide<Side>;
  /** An empty directory for this benchmark's exclusive use. */
  readonly dir: string;
  /** How many times each side is measured. */
  readonly rounds: number;
  /** The duration of the load in each round. */
  readonly seconds: number;
  /** Scales the data size of the benchmarks that fill a store. 1 is the full size. */
  readonly scale: number;
  readonly log: (text: string) => void;
  /**
   * Returns a three-member cluster for each side. The benchmarks that set `usesSharedClusters`
   * share these clusters, and must leave them as they found them.
   */
  readonly getSharedClusters: (api: Api) => Promise<PerSide<BenchCluster>>;
};

export type Benchmark = {
  readonly id: string;
  readonly description: string;
  /** A benchmark that takes minutes runs only when named or with --all. */
  readonly isLong?: boolean;
  /** Real etcd needs more memory for this benchmark than most hosts have, so it runs only when named. */
  readonly isHuge?: boolean;
  /** The API that the benchmark requires. The default is v2, which the newest etcd versions lack. */
  readonly api?: Api;
  /** Unless this is set, the shared clusters are stopped first, so that the benchmark has the host to itself. */
  readonly usesSharedClusters?: boolean;
  readonly run: (context: BenchContext) => Promise<readonly Metric[]>;
};

/**
 * Swaps the order of the two sides in each round, so that aftereffects such as dirty pages being
 * flushed hit both equally.
 */
export async function runRounds<T>(
  context: Pick<BenchContext, 'rounds' | 'log'>,
  measure: (side: 0 | 1, round: number) => Promise<T>,
): Promise<PerSide<readonly T[]>> {
  const results: [T[], T[]] = [[], []];
  for (let round = 0; round < context.rounds; round += 1) {
    const order = round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const);
    for (const side of order) results[side].push(await measure(side, round));
    context.log(`round ${round + 1} of ${context.rounds}`);
  }
  return results;
}

export function toMetric<T>(
  results: PerSide<readonly T[]>,
  name: string,
  unit: string,
  select: (result: T) => number,
  goal?: Goal,
): Metric {
  return { what: name, unit, values: [results[0].map(select), results[1].map(select)], goal };
}
