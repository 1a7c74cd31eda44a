// Gives each location in the file system exactly one path.
import { realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/** Resolves symlinks, and on macOS restores the stored letter case. The path does not have to exist. */
export function canonicalPath(path: string): string {
  const absolute = resolve(path);
  if (absolute === dirname(absolute)) return absolute;
  // Use the native realpath outside Linux, because Node's JavaScript version does not restore the letter case.
  const realpath = process.platform === 'linux' ? realpathSync : realpathSync.native;
  return (
    tryOrUndefined(() => realpath(absolute)) ??
    join(canonicalPath(dirname(absolute)), basename(absolute))
  );
}
