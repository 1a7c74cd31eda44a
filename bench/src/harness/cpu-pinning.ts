// Pins members and load generators to separate cores. Otherwise they compete for CPU, and the
// request rate does not measure the members alone.
import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';
import type { BenchCluster } from './bench-cluster.js';

/** Runs `measure` with all members on the first core and the load generators on the others. */
export async function withPinnedCores<T>(
  clusters: readonly BenchCluster[],
  measure: () => Promise<T>,
): Promise<T> {
  const lastCore = cpus().length - 1;
  if (lastCore < 1) throw new Error('this row needs two cores: one for members, one for the load');
  const memberPids = clusters.flatMap((cluster) => cluster.members.map(({ child }) => child?.pid));
  const pin = (pid: number | undefined, cores: string): void => {
    if (pid !== undefined) execFileSync('taskset', ['-apc', cores, `${pid}`], { stdio: 'ignore' });
  };
  // Child processes inherit this process's CPU affinity.
  pin(process.pid, `1-${lastCore}`);
  for (const pid of memberPids) pin(pid, '0');
  try {
    return await measure();
  } finally {
    for (const pid of [process.pid, ...memberPids]) pin(pid, `0-${lastCore}`);
  }
}
