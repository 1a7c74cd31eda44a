// Checks that the mounts of `--mount` can work, and that Corral will not change their sources.
import { realpathSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { errorMessage, listMountsWithin, systemErrorCode } from '@corral/kit';
import type { ClusterPlan, MountRule, PlanWarning } from '../plan/cluster-plan.js';
import { selectRules } from '../plan/node-rules.js';
import { canonicalPath } from '../state/cluster-state.js';
import { mountError } from './mount-error.js';
import { checkMountPaths } from './mount-paths.js';
import { pathsOverlap } from './path-overlap.js';

const restoreRemedy =
  'put it back, or recreate the cluster without this mount. If the project has moved, run corral up in its new directory';

/** Checks the mounts of a new cluster in `home`. Throws ClusterError E_CONFIG. */
export function checkNewMounts(plan: ClusterPlan, home: string): readonly PlanWarning[] {
  const { mount: mounts = [] } = plan;
  const overlapping = mounts.find(({ source }) =>
    pathsOverlap(canonicalPath(source), canonicalPath(home)),
  );
  if (overlapping !== undefined) {
    throw mountError(
      overlapping,
      `it overlaps ${home} (CORRAL_HOME), where Corral writes and deletes files`,
      'use a directory that neither contains CORRAL_HOME nor is inside it',
    );
  }
  requireMounts(plan);
  // A single file behaves the same under Compose.
  if (plan.compose !== undefined) return [];
  // Warn about mounts of single files, because a bind mount keeps the old inode when the file is replaced.
  // Corral does not mount the file's directory instead, because that would expose other files.
  const files = mounts.filter((mount) => statSource(mount).isFile()).map(({ source }) => source);
  return [...new Set(files)].map((file) => ({
    text:
      `${file} is mounted as a single file: if an editor saves by replacing it, units see the ` +
      'change only after their node reboots. Mount its directory to see every edit',
  }));
}

/**
 * Checks that the mounts of `nodes` can still work. Call this before each start of the nodes, because the
 * mount sources and the cloud-configs may have changed. Throws ClusterError E_CONFIG.
 */
export function requireMounts(plan: ClusterPlan, nodes = plan.nodes): void {
  for (const mount of new Set(nodes.flatMap((node) => selectRules(plan.mount, node)))) {
    requireSource(mount);
    if (plan.runtime === 'docker' && plan.isEngineInVm !== true) rejectWritableSubmounts(mount);
  }
  for (const node of nodes) checkMountPaths(plan, node);
}

/**
 * Throws ClusterError E_CONFIG unless the source is a directory or a regular file, with no symlink in its
 * path.
 */
export function requireSource(mount: MountRule): void {
  const stats = statSource(mount);
  if (!stats.isDirectory() && !stats.isFile()) {
    const reason = 'it is neither a directory nor a regular file';
    throw mountError(mount, reason, 'use a directory or a regular file');
  }
  // Reject a source whose path now contains a symlink. It could lead to files that would have been rejected
  // when the cluster was created.
  const target = realpathSync(mount.source);
  if (target !== mount.source)
    throw mountError(mount, `a symlink now redirects it to ${target}`, restoreRemedy);
}

function statSource(mount: MountRule): Stats {
  try {
    return statSync(mount.source);
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    throw mountError(mount, isMissing ? 'it no longer exists' : errorMessage(error), restoreRemedy);
  }
}

/**
 * Rejects a read-only mount whose source contains another mount point. Docker makes nested mounts read-only
 * only from version 25 on, and only on recent kernels.
 */
function rejectWritableSubmounts(mount: MountRule): void {
  if (mount.isWritable) return;
  const submount = listMountsWithin(mount.source).find((path) => path !== mount.source);
  if (submount === undefined) return;
  throw mountError(
    mount,
    `it contains the mount point ${submount}, which Docker may leave writable`,
    'use a directory without mount points, or add :rw to allow writes',
  );
}
