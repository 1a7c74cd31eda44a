// Reports the limits of `--mount` on process nodes. The mounts exist only in a node's namespaces, so
// nothing that Corral does to the node's directory on the host can reach their sources.
import { ClusterError } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import { mountError } from '../../model/mounts/mount-error.js';
import type { ClusterPlan, MountRule, PlanWarning } from '../../model/plan/cluster-plan.js';
import { findNamespaceLimits } from './sandbox/namespaces.js';
import { isInsideReplacedDir } from './sandbox/session-sandbox.js';

/** Throws ClusterError E_CONFIG if there are mounts, but the host does not allow the namespaces that they need. */
export async function requireMountNamespaces([mount]: readonly MountRule[] = []): Promise<void> {
  if (mount === undefined) return;
  const limits = await findNamespaceLimits();
  if (limits !== undefined)
    throw mountError(mount, limits.reason, 'use container nodes: --runtime docker');
}

/**
 * Warns about mounts that `corral exec` and `corral shell` cannot show at their usual path. Their commands
 * keep the host's root directory, in which Corral cannot create a mount point.
 */
export function sessionMountWarnings({ mount = [] }: ClusterPlan): readonly PlanWarning[] {
  return [...new Set(mount.map(({ path }) => path))]
    .filter((path) => !isInsideReplacedDir(path))
    .map((path) => ({
      text:
        `on process nodes, only units see the mount at ${path}; commands and shells find it at ` +
        `.${path}. A path in /opt or /srv is the same for both`,
    }));
}

/**
 * Throws ClusterError E_FAILED if `path` is in one of the mounts. `corral cp` runs on the host, where it
 * would see only the empty mount point.
 */
export function rejectCopyInMount(root: string, path: string, mounts: readonly MountRule[]): void {
  if (mounts.length === 0) return;
  const hostPath = resolveInRoot(root, path, { mounts });
  if (hostPath === resolveInRoot(root, path)) return;
  throw new ClusterError(
    'E_FAILED',
    `cannot copy from or to ${path}: it is mounted from the host`,
    {
      remedies: [`use ${hostPath} directly`],
    },
  );
}
