// Programs of this machine: where they are, how they end, and which run.
import type { ChildProcess } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { errorMessage, systemErrorCode } from '../errors/errors.js';

/** Where system programs are; those of root are often not on a PATH. */
export const systemFolders = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
];

/** The name of the directory in which `corral run` and `corral try` put their `etcd` on PATH. It holds no real etcd. */
export const etcdShimDirectory = 'corral-etcd-shim';

/** The place of a program on PATH, else in the folders of system programs. */
export function findTool(
  name: string,
  environment: Readonly<Record<string, string | undefined>> | undefined,
  elsewhere: readonly string[] = systemFolders,
): string | undefined {
  const folders = [...(environment?.['PATH'] ?? '').split(delimiter), ...elsewhere];
  for (const folder of folders) {
    if (folder === '') continue;
    const place = join(folder, name);
    try {
      accessSync(place, constants.X_OK);
      return place;
    } catch {
      continue;
    }
  }
  return undefined;
}

/** Resolves when the program ends, with 1 after a signal; rejects when it could not start. */
export function exitCodeOf(child: ChildProcess, name: string): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', (error) => {
      reject(new Error(`cannot run ${name}: ${errorMessage(error)}`, { cause: error }));
    });
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** A killed orphan stays as a zombie where nobody reaps: it holds nothing any more. */
export function isAlive(pid: number): boolean {
  try {
    if (!showsProcesses()) return process.kill(pid, 0);
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3) !== 'Z';
  } catch (error) {
    // Somebody else's, and there.
    return systemErrorCode(error) === 'EPERM';
  }
}

/** Linux shows them; elsewhere only containers are nodes. */
export function showsProcesses(): boolean {
  return existsSync('/proc/self');
}
