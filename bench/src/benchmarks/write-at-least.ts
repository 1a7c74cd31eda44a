// Sends at least a given number of writes in short wrk runs, and logs the progress after each.
import type { BenchContext } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';
import { runWrk } from '../clients/wrk.js';
import type { LoadResult, Workload } from '../clients/wrk.js';

export type WriteOptions = {
  readonly countMin: number;
  readonly workload: Workload;
  /** Defaults to all members. */
  readonly urls?: readonly string[];
  readonly connections?: number;
};

/** Returns the result of each wrk run. Rejects if any request failed. */
export async function writeAtLeast(
  { dir, seconds, log }: BenchContext,
  cluster: BenchCluster,
  options: WriteOptions,
): Promise<readonly LoadResult[]> {
  const { countMin, workload, connections = 256 } = options;
  const urls = options.urls ?? cluster.members.map(({ clientUrl }) => clientUrl);
  const results: LoadResult[] = [];
  let written = 0;
  while (written < countMin) {
    const name = `${workload.name}${results.length}`;
    const result = await runWrk(dir, { ...workload, name }, { urls, connections, seconds });
    if (result.errors > 0)
      throw new Error(`${cluster.side.name}: ${result.errors} requests failed`);
    results.push(result);
    written += result.requests;
    log(
      `${cluster.side.name}: ${written} of ${countMin} writes, ${Math.round(result.perSecond)}/s`,
    );
  }
  return results;
}
