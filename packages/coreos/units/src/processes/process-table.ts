// Reads the host's process table from /proc. This finds a unit's processes even after they have
// left its process group, and gives their IDs inside the unit's PID namespace. (proc(5))
import { readlinkSync, statSync } from 'node:fs';
import {
  listPids,
  readProcFile,
  readProcStat,
  tryOrUndefined,
  tryUnlessExhausted,
} from '@corral/kit';
import type { ProcStat } from '@corral/kit';

/** The two IDs of a running program: `pid` on the host, and `inside` in the program's PID namespace. */
export type NamespacedPid = { readonly pid: number; readonly inside: number };

export type ProcessInfo = NamespacedPid & {
  readonly parent: number;
  readonly group: number;
};

/**
 * The number of attempts to read a process's environment before sleeping between attempts. The
 * environment is unreadable during an exec, which is brief unless the process has to wait for a
 * CPU.
 */
const attemptsWithoutDelay = 100;
const attemptsMax = 300;
const sleepBuffer = new Int32Array(new SharedArrayBuffer(4));

const kernelThreadFlag = 0x0020_0000;
const invocationPrefix = 'INVOCATION_ID=';

type ScannedProcess = {
  /** The inode of /proc/PID, which changes when the PID is reused. */
  readonly inode: number;
  /** Whether it is a kernel thread or older than this process, and so cannot belong to a unit that this process runs. */
  readonly isUnrelated: boolean;
  invocationId?: string | undefined;
};

/** The last scan's results by PID, so that a unit's stop need not read the environments of all other units. */
let lastScan = new Map<number, ScannedProcess>();
let ownStartTime: number | undefined;

/** Finds the processes that were started with this INVOCATION_ID in their environment. Excludes zombies. */
export function findInvocationProcesses(invocationId: string): readonly ProcessInfo[] {
  const inheritedId = readInvocationId(process.pid);
  const scan = new Map<number, ScannedProcess>();
  const processes = listPids().flatMap((pid) => {
    const entry = identify(pid);
    if (entry === undefined) return [];
    scan.set(pid, entry);
    // Skip unrelated processes and those known to have another invocation ID. Reread a process that had no
    // ID, because it may be a wrapper that gets one when it calls exec.
    if (entry.isUnrelated || (entry.invocationId ?? invocationId) !== invocationId) return [];
    const id = readInvocationId(pid);
    // Do not cache an ID that was only inherited from the systemd unit in which Corral itself runs, because
    // an exec may still replace it.
    entry.invocationId = id === inheritedId ? undefined : id;
    return id === invocationId ? (readProcess(pid) ?? []) : [];
  });
  lastScan = scan;
  return processes;
}

function readInvocationId(pid: number): string | undefined {
  return readEnvironment(pid)
    .find((variable) => variable.startsWith(invocationPrefix))
    ?.slice(invocationPrefix.length);
}

function identify(pid: number): ScannedProcess | undefined {
  const inode = tryOrUndefined(() => statSync(`/proc/${pid}`).ino);
  if (inode === undefined) return undefined;
  const entry = lastScan.get(pid);
  if (entry?.inode === inode) return entry;
  ownStartTime ??= readLiveStat(process.pid)?.startTime ?? 0;
  const { flags = 0, startTime = Infinity } = readLiveStat(pid) ?? {};
  return { inode, isUnrelated: (flags & kernelThreadFlag) !== 0 || startTime < ownStartTime };
}

/**
 * Returns a process's environment. An empty result is retried, because the environment briefly
 * reads as empty during an exec.
 */
function readEnvironment(pid: number): readonly string[] {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const text = readProcFile(pid, 'environ');
    if (text === undefined) return [];
    if (text !== '') return text.split('\0');
    if (hasNoEnvironment(pid)) return [];
    // Sleep, because the process may be waiting for the CPU that this loop occupies.
    if (attempt >= attemptsWithoutDelay) Atomics.wait(sleepBuffer, 0, 0, 1);
  }
  return [];
}

/**
 * Whether the process really has no environment, so that retrying is pointless. This is the case if
 * it has exited, is a kernel thread, or was started without one.
 */
function hasNoEnvironment(pid: number): boolean {
  const stat = readLiveStat(pid);
  if (stat === undefined) return true;
  const { flags, codeStart, environmentStart: start, environmentEnd: end } = stat;
  const isKernelThread = (flags & kernelThreadFlag) !== 0;
  // Trust an empty environment only if `codeStart` is set. The environment is also empty in the middle of
  // an exec, and the kernel sets `codeStart` only after that phase.
  const isEmpty = start === end && end !== 0 && codeStart !== 0;
  return isKernelThread || isEmpty;
}

/** Returns a process's parent ID and group ID, or undefined if it has exited. */
export function readParentAndGroup(pid: number): Pick<ProcessInfo, 'parent' | 'group'> | undefined {
  const stat = readLiveStat(pid);
  return stat && { parent: stat.parentPid, group: stat.groupId };
}

function readProcess(pid: number): ProcessInfo | undefined {
  const ids = readParentAndGroup(pid);
  if (ids === undefined) return undefined;
  const namespacePids = /^NSpid:(.*)$/m
    .exec(readProcFile(pid, 'status') ?? '')?.[1]
    ?.trim()
    .split(/\s+/);
  const namespacePid = Number(namespacePids?.at(-1) ?? pid);
  return { pid, inside: namespacePid, ...ids };
}

/**
 * Finds the process that has the ID `namespacePid` in the same PID namespace as the host process
 * `referencePid`.
 */
export function findInSameNamespace(
  referencePid: number,
  namespacePid: number,
): ProcessInfo | undefined {
  const namespace = readPidNamespace(referencePid);
  if (namespace === undefined) return undefined;
  const isMatch = (pid: number): boolean =>
    readPidNamespace(pid) === namespace && readProcess(pid)?.inside === namespacePid;
  // Search from the end of the PID list, because the process has usually just started.
  const hostPid = listPids().findLast(isMatch);
  return hostPid === undefined ? undefined : readProcess(hostPid);
}

function readPidNamespace(pid: number): string | undefined {
  return tryOrUndefined(() => readlinkSync(`/proc/${pid}/ns/pid`));
}

/** Returns undefined if the process has exited, even if it is still a zombie. */
function readLiveStat(pid: number): ProcStat | undefined {
  const stat = tryUnlessExhausted(() => readProcStat(pid));
  return stat?.state === 'Z' || stat?.state === 'X' ? undefined : stat;
}
