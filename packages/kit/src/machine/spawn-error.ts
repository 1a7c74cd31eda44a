// Corrects the error of a program that could not be started. If PATH has a directory that the user
// cannot search, as it often does after `su`, the system reports a missing program as EACCES.
import { existsSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { systemErrorCode } from '../errors/errors.js';

/** The options with which the program was spawned. */
type SpawnOptions = {
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  readonly cwd?: string | undefined;
};

/** Returns an ENOENT error if no accessible directory on PATH has the program, and otherwise `error`. */
export function normalizeSpawnError(
  error: Error,
  { env = process.env, cwd = '.' }: SpawnOptions = {},
): Error {
  const program = 'path' in error ? error.path : undefined;
  if (systemErrorCode(error) !== 'EACCES' || typeof program !== 'string') return error;
  // A working directory that cannot be entered also gives EACCES.
  if (program.includes('/') || (cwd !== '.' && !existsSync(`${cwd}/.`))) return error;
  const dirs = (env['PATH'] ?? '/usr/bin:/bin').split(delimiter);
  if (dirs.some((dir) => existsSync(resolve(cwd, dir, program)))) return error;
  const missingError = new Error(`spawn ${program} ENOENT`, { cause: error });
  return Object.assign(missingError, { code: 'ENOENT', path: program });
}
