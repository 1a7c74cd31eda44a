// Finds programs on this machine, waits for them to exit, and checks whether a process is running.
import type { ChildProcess } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { errorMessage, systemErrorCode } from '../errors/errors.js';

/** The directories of system programs. The sbin directories are often missing from PATH. */
export const systemBinDirs = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
];

/**
 * The name of the directory that `corral run` and `corral try` add to PATH for their `etcd` shim.
 * Searches for a real etcd must skip it.
 */
export const etcdShimDirectory = 'corral-etcd-shim';

/** Returns the path of a program, searching PATH first and then `fallbackDirs`. */
export function findTool(
  name: string,
  environment: Readonly<Record<string, string | undefined>> | undefined,
  fallbackDirs: readonly string[] = systemBinDirs,
): string | undefined {
  const dirs = [...(environment?.['PATH'] ?? '').split(delimiter), ...fallbackDirs];
  for (const dir of dirs) {
    if (dir === '') continue;
    const path = join(dir, name);
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      continue;
    }
  }
  return undefined;
}

/** Resolves with the child's exit code, or with 1 if a signal killed it. Rejects if the child could not start. */
export function waitForExitCode(child: ChildProcess, name: string): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', (error) => {
      reject(new Error(`cannot run ${name}: ${errorMessage(error)}`, { cause: error }));
    });
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/**
 * Whether a process is running. A zombie (a killed process that nobody has reaped) counts as dead,
 * because it holds no resources.
 */
export function isAlive(pid: number): boolean {
  try {
    if (!hasProcFs()) return process.kill(pid, 0);
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3) !== 'Z';
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return systemErrorCode(error) === 'EPERM';
  }
}

/** Whether /proc is available, as on Linux. Without it, Corral can run nodes only as containers. */
export function hasProcFs(): boolean {
  return existsSync('/proc/self');
}
