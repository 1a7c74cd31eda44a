// Tells whether the host is short of CPU. A container sees the load and the cores of its host.
import { readFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { tryOrUndefined } from '@corral/kit';

const runnablePerCoreMax = 4;
let coreCount: number | undefined;

export function isHostOverloaded(): boolean {
  coreCount ??= Math.max(1, cpus().length);
  return countRunnableThreads() > runnablePerCoreMax * coreCount;
}

/** The load average is only a fallback, because it lags by a minute. (proc_loadavg(5)) */
function countRunnableThreads(): number {
  const text = tryOrUndefined(() => readFileSync('/proc/loadavg', 'utf8')) ?? '';
  return Number(/ (\d+)\//.exec(text)?.[1] ?? loadavg()[0]);
}
