// Corrects the error of a program that could not be started. If PATH has a directory that the user
// cannot search, as it often does after `su`, the system reports a missing program as EACCES.
import { spawnSync } from 'node:child_process';
import { systemErrorCode } from '../errors/errors.js';

/** The options with which the program was spawned. */
type SpawnOptions = {
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  readonly cwd?: string | undefined;
};

/** Exits with 127 unless a directory on PATH has a file named $0, whether executable or not. */
const searchScript =
  'set -f; IFS=:; for dir in $PATH; do [ -e "${dir:-.}/$0" ] && exit 0; done; exit 127';

/** Returns an ENOENT error if no accessible directory on PATH has the program, and otherwise `error`. */
export function normalizeSpawnError(error: Error, { env, cwd }: SpawnOptions = {}): Error {
  const program = 'path' in error ? error.path : undefined;
  if (systemErrorCode(error) !== 'EACCES' || typeof program !== 'string') return error;
  if (program.includes('/')) return error;
  // Search in a shell with the program's `env` and `cwd`, so that it sees the same PATH. If the working
  // directory caused the EACCES, the shell fails to start too, and the original error is returned.
  const search = spawnSync('/bin/sh', ['-c', searchScript, program], { env, cwd, stdio: 'ignore' });
  if (search.status !== 127) return error;
  const missingError = new Error(`spawn ${program} ENOENT`, { cause: error });
  return Object.assign(missingError, { code: 'ENOENT', path: program });
}
