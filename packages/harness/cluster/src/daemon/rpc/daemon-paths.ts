// Records which Node binary and which installation a daemon runs from. The daemon starts nodes and helpers
// from these paths, so it must be replaced if a version manager or npm removes one of them.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';

/** Only the daemon that holds the cluster's lock may call this. */
export function recordDaemonPaths(state: ClusterState, paths: readonly string[]): void {
  // Ignore errors, because a daemon must start on a full disk. Remove the previous record first, because it
  // would make every command replace this daemon.
  tryOrUndefined(() => {
    rmSync(state.daemonPathsFile, { force: true });
    writeFileSync(state.daemonPathsFile, JSON.stringify(paths));
  });
}

/** Returns undefined if all paths exist, or if the daemon has recorded none, as in older releases. */
export function findRemovedDaemonPath(state: ClusterState): string | undefined {
  return tryOrUndefined(() => {
    const paths = JSON.parse(readFileSync(state.daemonPathsFile, 'utf8')) as readonly string[];
    return paths.find((path) => !existsSync(path));
  });
}
