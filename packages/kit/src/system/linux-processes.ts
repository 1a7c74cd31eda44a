// The process table of Linux, from /proc.
import { tryUnlessExhausted } from '../machine/descriptors.js';
import { listPipelineFiles } from './linux-pipelines.js';
import type {
  ProcessCommand,
  ProcessEntry,
  ProcessStatus,
  ProcessTable,
} from './operating-system.js';
import { hasProcFs, listPids, readProcFile, readProcStat } from './procfs.js';

/** Bounds the work on a machine that starts processes all the time. */
const listingsMax = 4;

export const linuxProcesses: ProcessTable = {
  pollIntervalMs: 5,
  read,
  readArgs,
  listAncestry,
  listSince,
  listWithVariable: (name) =>
    listPids().flatMap((pid) => {
      const variable = readEnvironment(pid).find((entry) => entry.startsWith(`${name}=`));
      if (variable === undefined) return [];
      const status = tryUnlessExhausted(() => readStatus(pid));
      if (status?.isZombie !== false) return [];
      return { pid, startTime: status.startTime, value: variable.slice(name.length + 1) };
    }),
  listPipelineFiles,
};

function read(pids: readonly number[]): readonly ProcessStatus[] {
  requireProcFs();
  return pids.flatMap((pid) => readStatus(pid) ?? []);
}

function readArgs(pid: number): readonly string[] | undefined {
  const text = readProcFile(pid, 'cmdline');
  return text === '' ? [] : text?.replace(/\0$/, '').split('\0');
}

function listAncestry(pid: number): readonly ProcessCommand[] {
  const chain: ProcessCommand[] = [];
  for (
    let next = pid;
    next > 0;
    next = tryUnlessExhausted(() => readStatus(next))?.parentPid ?? 0
  ) {
    const args = readArgs(next);
    if (args !== undefined) chain.push({ pid: next, args });
  }
  return chain;
}

function listSince(startTime: number): readonly ProcessEntry[] {
  requireProcFs();
  const entries: ProcessEntry[] = [];
  const visited = new Set<number>();
  // List the processes again until no new ones appear. A daemon may fork and exit before its details are read,
  // and its child then shows up only in the next listing.
  for (let listing = 0; listing < listingsMax; listing++) {
    const pids = listPids().filter((pid) => !visited.has(pid));
    if (pids.length === 0) break;
    for (const pid of pids) {
      visited.add(pid);
      const status = tryUnlessExhausted(() => readStatus(pid));
      if (status === undefined || status.hasExited || status.startTime < startTime) continue;
      entries.push({
        ...status,
        args: readArgs(pid) ?? [],
        environment: readEnvironment(pid),
        fileLockLimit: /^Max file locks +(\d+)/m.exec(readProcFile(pid, 'limits') ?? '')?.[1],
      });
    }
  }
  return entries;
}

function readEnvironment(pid: number): readonly string[] {
  return readProcFile(pid, 'environ')?.split('\0') ?? [];
}

function readStatus(pid: number): ProcessStatus | undefined {
  const stat = readProcStat(pid);
  if (stat === undefined) return undefined;
  const isZombie = stat.state === 'Z';
  return { pid, ...stat, isZombie, hasExited: isZombie && stat.threadCount <= 1 };
}

function requireProcFs(): void {
  if (!hasProcFs()) throw new Error('cannot list processes: /proc is not mounted');
}
