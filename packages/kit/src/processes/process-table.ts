// Identifies, describes and lists this machine's processes. Without Linux's /proc, the table is empty, and only a
// process's existence is known.
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { hasProcFs, listPids, readProcFile, readProcStat } from './procfs.js';
import type { ProcStat } from './procfs.js';

/** Identifies a process even after its PID has been reused. */
export type ProcessIdentity = {
  readonly pid: number;
  /** In clock ticks since the boot, or 0 if the system does not reveal it. */
  readonly startTime: number;
};

export type ProcessSummary = {
  /** The program's name, which may be truncated. */
  readonly name: string;
  readonly parentPid: number;
  /** The PID of the session's leader. */
  readonly sessionId: number;
};

export type ProcessEntry = ProcessIdentity &
  ProcessSummary & {
    readonly args: readonly string[];
    /** The initial environment, as `NAME=value`. Empty if the process belongs to another user. */
    readonly environment: readonly string[];
    /** The soft value of RLIMIT_LOCKS. */
    readonly fileLockLimit: string | undefined;
  };

/** Bounds the work on a machine that starts processes all the time. */
const listingsMax = 4;

export function identifyProcess(pid: number): ProcessIdentity {
  return { pid, startTime: tryOrUndefined(() => readRunningStat(pid))?.startTime ?? 0 };
}

/**
 * Whether a process is running. A zombie (a killed process that nobody has reaped) counts as dead,
 * because it holds no resources.
 */
export function isAlive(pid: number): boolean {
  return checkLiveness(pid, () => (readProcStat(pid)?.state ?? 'Z') !== 'Z');
}

/** Unlike `isAlive`, this is false once the PID belongs to another process. */
export function isRunning({ pid, startTime }: ProcessIdentity): boolean {
  return checkLiveness(pid, () => readRunningStat(pid)?.startTime === startTime);
}

/** Returns false if the process has exited, belongs to another user, or cannot be identified. */
export function signalProcess(
  { pid, startTime }: ProcessIdentity,
  signal: NodeJS.Signals,
): boolean {
  try {
    const isSame = !hasProcFs() || readRunningStat(pid)?.startTime === startTime;
    return isSame && process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** Also describes a zombie. Returns undefined if the process is gone, or the system does not reveal it. */
export function describeProcess(pid: number): ProcessSummary | undefined {
  return tryOrUndefined(() => readProcStat(pid));
}

/** Returns the command line, or undefined if the process is gone. */
export function readProcessArgs(pid: number): readonly string[] | undefined {
  const text = readProcFile(pid, 'cmdline');
  return text === '' ? [] : text?.replace(/\0$/, '').split('\0');
}

/** Lists the running processes that are not older than `startTime`. */
export function listProcessesSince(startTime: number): readonly ProcessEntry[] {
  const entries: ProcessEntry[] = [];
  const visited = new Set<number>();
  // A daemon may fork and exit between the listing and the reads. Its child is in the next listing.
  for (let listing = 0; listing < listingsMax && hasProcFs(); listing++) {
    const pids = listPids().filter((pid) => !visited.has(pid));
    if (pids.length === 0) break;
    for (const pid of pids) {
      visited.add(pid);
      const stat = tryOrUndefined(() => readRunningStat(pid));
      if (stat === undefined || stat.startTime < startTime) continue;
      entries.push({
        pid,
        ...stat,
        args: readProcessArgs(pid) ?? [],
        environment: readProcFile(pid, 'environ')?.split('\0') ?? [],
        fileLockLimit: /^Max file locks +(\d+)/m.exec(readProcFile(pid, 'limits') ?? '')?.[1],
      });
    }
  }
  return entries;
}

/** Returns undefined if the process has exited. */
function readRunningStat(pid: number): ProcStat | undefined {
  const stat = readProcStat(pid);
  // A zombie keeps its ports and files open until its last thread has exited.
  return stat?.state === 'Z' && stat.threadCount <= 1 ? undefined : stat;
}

/**
 * If `check` cannot read /proc, as when this process has run out of file descriptors, the process counts as running.
 * Without /proc, signal 0 tells whether the PID exists.
 */
function checkLiveness(pid: number, check: () => boolean): boolean {
  if (hasProcFs()) return tryOrUndefined(check) ?? true;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return systemErrorCode(error) === 'EPERM';
  }
}
