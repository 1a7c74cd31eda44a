// Adds directories to colon-separated lists such as PATH. These lists have no way to escape a colon,
// so a directory that contains one would be searched as two other directories.
import { delimiter } from 'node:path';
import { ClusterError } from '../errors/cluster-error.js';

/**
 * Returns `searchPath` with `dirs` in front. Never adds an empty entry, which would stand for the
 * current directory. Throws ClusterError E_FOLDER_UNFIT if one of `dirs` contains a colon.
 */
export function prependToSearchPath(dirs: readonly string[], searchPath = ''): string {
  for (const dir of dirs) checkSearchPathEntry(dir);
  return [...dirs, searchPath].filter((entry) => entry !== '').join(delimiter);
}

/** Throws ClusterError E_FOLDER_UNFIT if `dir`, or a directory below it, cannot be on a search path. */
export function checkSearchPathEntry(dir: string): void {
  if (!dir.includes(delimiter)) return;
  const [unfitDir = dir] = /^[^:]*:[^/]*/.exec(dir) ?? [];
  throw new ClusterError(
    'E_FOLDER_UNFIT',
    `cannot run programs from ${dir}: its path contains ":", which separates the entries of PATH`,
    {
      details: { folder: dir },
      remedies: [`rename ${unfitDir}, or use a directory whose path contains no ":"`],
    },
  );
}
