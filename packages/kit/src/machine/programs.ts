// Finds programs on this machine, and waits for them to exit.
import type { ChildProcess } from 'node:child_process';
import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { delimiter, join, resolve as resolvePath } from 'node:path';
import { errorMessage } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { normalizeSpawnError } from './spawn-error.js';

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
  return dirs
    .filter((dir) => dir !== '')
    .map((dir) => join(dir, name))
    .find(isExecutableFile);
}

export function isExecutableFile(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Whether `program` exists and may be executed. The same must hold for a script's interpreter. */
export function isExecutable(
  program: string,
  cwd: string,
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  const path = program.includes('/')
    ? resolvePath(cwd, program)
    : findTool(program, environment, []);
  if (path === undefined || !isExecutableFile(path)) return false;
  const start = tryOrUndefined(() => readFileStart(path));
  return start !== undefined && isExecutableFile(/^#![ \t]*([^ \t\n]+)/.exec(start)?.[1] ?? path);
}

/** Reads as many bytes as Linux inspects to find a script's interpreter. */
export function readFileStart(path: string): string {
  const buffer = Buffer.alloc(256);
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return buffer.toString('utf8', 0, readSync(fd, buffer));
  } finally {
    closeSync(fd);
  }
}

/** Resolves with the child's exit code, or with 1 if a signal killed it. Rejects if the child could not start. */
export function waitForExitCode(child: ChildProcess, name: string): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', (error) => {
      reject(
        new Error(`cannot run ${name}: ${errorMessage(normalizeSpawnError(error))}`, {
          cause: error,
        }),
      );
    });
    child.once('exit', (code) => resolve(code ?? 1));
  });
}
