// Creates directories at paths that a user has chosen. Node's recursive `mkdir` retries forever if a directory
// exists but reports ENOENT for new entries, as a deleted working directory and /proc do.
import { mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { systemErrorCode } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/** Creates `path` and its missing parents. Returns the first directory that it created, if any. */
export function makeDirs(path: string, mode = 0o777): string | undefined {
  const parent = dirname(path);
  try {
    return makeDir(path, mode);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT' || parent === path) throw error;
    if (parent === '.' && path !== '') {
      const message = `cannot create ${path}, because the working directory has been deleted: change to another directory, or use an absolute path`;
      throw new Error(message, { cause: error });
    }
  }
  const firstParent = makeDirs(parent, mode);
  const created = makeDir(path, mode);
  return firstParent ?? created;
}

/** Returns undefined if the directory exists. */
function makeDir(path: string, mode: number): string | undefined {
  try {
    mkdirSync(path, { mode });
    return path;
  } catch (error) {
    if (tryOrUndefined(() => statSync(path).isDirectory()) === true) return undefined;
    throw error;
  }
}
