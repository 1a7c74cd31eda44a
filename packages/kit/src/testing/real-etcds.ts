// Finds the real etcd binaries on a PATH. Programs use the first etcd they find, so each result
// comes with a PATH that puts it first.
import { execFileSync } from 'node:child_process';
import { basename, delimiter, join } from 'node:path';
import { etcdShimDirectory } from '../machine/programs.js';

type RealEtcd = {
  readonly version: string;
  /** Whether it serves the v2 API, which etcd 3.6 removed. */
  readonly hasV2: boolean;
  /** A value for PATH that selects this etcd. */
  readonly path: string;
};

/** Returns the real etcds on `path`, newest first. */
export function findRealEtcds(path: string): readonly RealEtcd[] {
  return path
    .split(delimiter)
    .filter((dir) => basename(dir) !== etcdShimDirectory)
    .map((dir) => ({ dir, version: readEtcdVersion(join(dir, 'etcd')) }))
    .filter(({ version }) => version !== '')
    .sort((a, b) => b.version.localeCompare(a.version, 'en', { numeric: true }))
    .map(({ dir, version }) => ({
      version,
      hasV2: version.localeCompare('3.6', 'en', { numeric: true }) < 0,
      path: [dir, path].join(delimiter),
    }));
}

/** Returns the newest real etcd on `path`. Throws a user-facing error if there is none. */
export function findNewestEtcd(path: string | undefined): RealEtcd {
  const [newest] = findRealEtcds(path ?? '');
  if (newest === undefined) throw new Error('there is no real etcd on PATH');
  return newest;
}

/**
 * Runs `file --version` and returns the etcd version. Returns '' if the file is not an etcd, or is
 * Corral's implementation.
 */
function readEtcdVersion(file: string): string {
  try {
    const options = { encoding: 'utf8', env: {}, stdio: 'pipe' } as const;
    const output = execFileSync(file, ['--version'], options);
    return /^Go Version: go\d/m.test(output)
      ? (/^etcd Version: (\d+\.\S+)/m.exec(output)?.[1] ?? '')
      : '';
  } catch {
    return '';
  }
}
