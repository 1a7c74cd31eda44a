// Reads the files that Linux has for each process in /proc (see proc(5)). Code that may run on another system uses
// process-table.ts instead.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { tryUnlessExhausted } from '../machine/descriptors.js';

/** The fields of /proc/PID/stat that Corral uses. */
export type ProcStat = {
  /** The program's name, cut to 15 bytes. */
  readonly name: string;
  /** One letter, such as `Z` for a zombie. */
  readonly state: string;
  readonly parentPid: number;
  readonly groupId: number;
  readonly sessionId: number;
  readonly flags: number;
  readonly threadCount: number;
  /** In clock ticks since the boot. */
  readonly startTime: number;
  /** This and the following fields are memory addresses. */
  readonly codeStart: number;
  readonly environmentStart: number;
  readonly environmentEnd: number;
};

/** Whether /proc is available, as on Linux. Without it, Corral can run nodes only as containers. */
export function hasProcFs(): boolean {
  return existsSync('/proc/self');
}

/** Throws if /proc cannot be listed. */
export function listPids(): readonly number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** Empty if the process has exited or belongs to another user. */
export function listFdPaths(pid: number): readonly string[] {
  const dir = `/proc/${pid}/fd`;
  return tryOrUndefined(() => readdirSync(dir))?.map((fd) => `${dir}/${fd}`) ?? [];
}

/** Returns undefined if the process has exited or belongs to another user. Throws if no file descriptor is free. */
export function readProcFile(pid: number, name: string): string | undefined {
  return tryUnlessExhausted(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'));
}

/**
 * Returns undefined if there is no such process. Any other error is thrown, because it does not mean that the process
 * has exited: the caller may have run out of file descriptors.
 */
export function readProcStat(pid: number): ProcStat | undefined {
  try {
    return parseStat(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(systemErrorCode(error) ?? '')) return undefined;
    throw error;
  }
}

function parseStat(text: string): ProcStat {
  // Find the end of the parenthesized name by the last `)`, because the name may contain any character.
  const nameEnd = text.lastIndexOf(')');
  const fields = text.slice(nameEnd + 2).split(' ');
  return {
    name: text.slice(text.indexOf('(') + 1, nameEnd),
    state: fields[0] ?? '',
    parentPid: Number(fields[1]),
    groupId: Number(fields[2]),
    sessionId: Number(fields[3]),
    flags: Number(fields[6]),
    threadCount: Number(fields[17]),
    startTime: Number(fields[19]),
    codeStart: Number(fields[23]),
    environmentStart: Number(fields[47]),
    environmentEnd: Number(fields[48]),
  };
}
