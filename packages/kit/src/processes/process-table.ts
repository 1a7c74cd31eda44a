// Reads the process table from Linux's /proc (see proc(5)). Without /proc, the table is empty.
import { readFileSync, readdirSync } from 'node:fs';
import { hasProcFs, isAlive } from '../machine/programs.js';

/** Identifies a process even after its PID has been reused. */
export type ProcessIdentity = {
  readonly pid: number;
  /** In clock ticks since the boot, or 0 if the system does not reveal it. */
  readonly startTime: number;
};

export type ProcessEntry = ProcessIdentity & {
  readonly parentPid: number;
  readonly sessionId: number;
  readonly args: readonly string[];
  /** The initial environment, as `NAME=value`. Empty if the process belongs to another user. */
  readonly environment: readonly string[];
  /** The soft value of RLIMIT_LOCKS. */
  readonly fileLockLimit: string | undefined;
};

/** Bounds the work on a machine that starts processes all the time. */
const listingsMax = 4;

export function identifyProcess(pid: number): ProcessIdentity {
  return { pid, startTime: readStat(pid)?.startTime ?? 0 };
}

export function isRunning({ pid, startTime }: ProcessIdentity): boolean {
  return hasProcFs() ? readStat(pid)?.startTime === startTime : isAlive(pid);
}

/** Returns false if the process has exited or belongs to another user. */
export function signalProcess(target: ProcessIdentity, signal: NodeJS.Signals): boolean {
  try {
    return isRunning(target) && process.kill(target.pid, signal);
  } catch {
    return false;
  }
}

/** Lists the running processes that are not older than `startTime`. */
export function listProcessesSince(startTime: number): readonly ProcessEntry[] {
  const entries: ProcessEntry[] = [];
  const visited = new Set<string>();
  // A daemon may fork and exit between the listing and the reads. Its child is in the next listing.
  for (let listing = 0; listing < listingsMax && hasProcFs(); listing++) {
    const names = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && !visited.has(name));
    if (names.length === 0) break;
    for (const name of names) {
      visited.add(name);
      const pid = Number(name);
      const stat = readStat(pid);
      if (stat === undefined || stat.startTime < startTime) continue;
      entries.push({
        pid,
        ...stat,
        args: readProcFile(pid, 'cmdline').replace(/\0+$/, '').split('\0'),
        environment: readProcFile(pid, 'environ').split('\0'),
        fileLockLimit: /^Max file locks +(\d+)/m.exec(readProcFile(pid, 'limits'))?.[1],
      });
    }
  }
  return entries;
}

/** Returns undefined if the process has exited. */
function readStat(
  pid: number,
): Pick<ProcessEntry, 'parentPid' | 'sessionId' | 'startTime'> | undefined {
  const stat = readProcFile(pid, 'stat');
  // The fields follow the command name, which is in parentheses and may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // A zombie keeps its ports and files open until its last thread has exited.
  const hasExited = stat === '' || (fields[0] === 'Z' && Number(fields[17]) <= 1);
  if (hasExited) return undefined;
  return {
    parentPid: Number(fields[1]),
    sessionId: Number(fields[3]),
    startTime: Number(fields[19]),
  };
}

function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}
