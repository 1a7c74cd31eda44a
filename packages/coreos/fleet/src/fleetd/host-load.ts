// Tells whether the host is short of CPU. A container sees the load and the cores of its host.
import { readFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';

const runnablePerCoreMax = 4;
let coreCount: number | undefined;

export function isHostOverloaded(): boolean {
  coreCount ??= Math.max(1, cpus().length);
  return parseLoad(readLoadText()) > runnablePerCoreMax * coreCount;
}

/** Returns the last minute's load or the number of runnable threads, which rises sooner. See proc_loadavg(5). */
export function parseLoad(text: string): number {
  const [average = 0, , , runnable = 0] = text.split(/[ /]/).map(Number);
  return Math.max(average, runnable);
}

function readLoadText(): string {
  try {
    return readFileSync('/proc/loadavg', 'utf8');
  } catch {
    return loadavg().join(' ');
  }
}
