// Pins members and load generators to separate cores. Otherwise they compete for CPU, and the
// request rate does not measure the members alone.
import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';
import type { Trio } from './trio.js';

/** Runs `measure` with all members on the first core and the load generators on the others. */
export async function withOwnCores<T>(trios: readonly Trio[], play: () => Promise<T>): Promise<T> {
  const last = cpus().length - 1;
  if (last < 1) throw new Error('this row needs two cores: one for members, one for the load');
  const members = trios.flatMap((trio) => trio.members.map(({ child }) => child?.pid));
  const pin = (pid: number | undefined, cores: string): void => {
    if (pid !== undefined) execFileSync('taskset', ['-apc', cores, `${pid}`], { stdio: 'ignore' });
  };
  // Child processes inherit this process's CPU affinity.
  pin(process.pid, `1-${last}`);
  for (const pid of members) pin(pid, '0');
  try {
    return await play();
  } finally {
    for (const pid of [process.pid, ...members]) pin(pid, `0-${last}`);
  }
}
