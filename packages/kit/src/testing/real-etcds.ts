// The real etcds on a PATH. A program takes the first one that it finds: with the PATH that is given here, that is it.
import { execFileSync } from 'node:child_process';
import { basename, delimiter, join } from 'node:path';
import { etcdShimDirectory } from '../machine/programs.js';

export type RealEtcd = {
  readonly version: string;
  /** 3.6 has none. */
  readonly hasV2: boolean;
  readonly path: string;
};

/** The newest first. */
export function realEtcds(path: string): readonly RealEtcd[] {
  return path
    .split(delimiter)
    .filter((folder) => basename(folder) !== etcdShimDirectory)
    .map((folder) => ({ folder, version: versionOf(join(folder, 'etcd')) }))
    .filter(({ version }) => version !== '')
    .sort((a, b) => b.version.localeCompare(a.version, 'en', { numeric: true }))
    .map(({ folder, version }) => ({
      version,
      hasV2: version.localeCompare('3.6', 'en', { numeric: true }) < 0,
      path: [folder, path].join(delimiter),
    }));
}

/** Throws an error with a message for people. */
export function newestEtcd(path: string | undefined): RealEtcd {
  const [newest] = realEtcds(path ?? '');
  if (newest === undefined) throw new Error('there is no real etcd on PATH');
  return newest;
}

/** Empty for what is no etcd, or is Corral's. */
function versionOf(file: string): string {
  try {
    const options = { encoding: 'utf8', env: {}, stdio: 'pipe' } as const;
    const said = execFileSync(file, ['--version'], options);
    return /^Go Version: go\d/m.test(said)
      ? (/^etcd Version: (\d+\.\S+)/m.exec(said)?.[1] ?? '')
      : '';
  } catch {
    return '';
  }
}
