// Reads the CPU time and memory of the whole host and of process trees from /proc. See proc(5).
import { readFileSync, readdirSync } from 'node:fs';
import { sum } from './statistics.js';

export const clockTicksPerSecond = 100;

type ProcessRow = { readonly pid: number; readonly parentPid: number; readonly cpuMs: number };

export function readHostTicks(): { readonly busy: number; readonly total: number } {
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/).slice(1, 9).map(Number);
  const [, , , idle = 0, ioWait = 0, , , stolen = 0] = ticks;
  const total = sum(ticks, (count) => count);
  return { busy: total - idle - ioWait - stolen, total };
}

/** Lists `rootPids` and their descendants. `cpuMs` includes the children that have exited. */
export function listProcessTrees(rootPids: readonly number[]): readonly ProcessRow[] {
  const rows = readdirSync('/proc')
    .map(Number)
    .filter(Number.isInteger)
    .flatMap((pid) => {
      const stat = readProcessFile(pid, 'stat');
      if (stat === undefined) return [];
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      const cpuMs = (sum(fields.slice(11, 15), Number) * 1000) / clockTicksPerSecond;
      return { pid, parentPid: Number(fields[1]), cpuMs };
    });
  const pids = new Set(rootPids);
  for (const pid of pids) for (const row of rows) if (row.parentPid === pid) pids.add(row.pid);
  return rows.filter(({ pid }) => pids.has(pid));
}

/**
 * Returns the proportional set size, which divides each shared page among its users. Returns
 * undefined if the process has exited or belongs to another user.
 */
export function readPssMebibytes(pid: number): number | undefined {
  const kib = /^Pss:\s+(\d+)/m.exec(readProcessFile(pid, 'smaps_rollup') ?? '')?.[1];
  return kib === undefined ? undefined : Number(kib) / 1024;
}

function readProcessFile(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return undefined;
  }
}
