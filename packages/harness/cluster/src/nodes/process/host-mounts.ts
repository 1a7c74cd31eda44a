// Reports the limits of `--mount` on process nodes. The mounts exist only in a node's namespaces, so
// nothing that Corral does to the node's directory on the host can reach their sources.
import { ClusterError } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import { mountError } from '../../model/mounts/mount-error.js';
import type { ClusterPlan, MountRule, PlanWarning } from '../../model/plan/cluster-plan.js';
import { findNamespaceLimits } from './sandbox/namespaces.js';
import { isInsideReplacedDir } from './sandbox/session-sandbox.js';

/** Throws ClusterError E_CONFIG. */
export async function requireMountNamespaces([mount]: readonly MountRule[] = []): Promise<void> {
  if (mount === undefined) return;
  const limits = await findNamespaceLimits();
  if (limits !== undefined)
    throw mountError(mount, limits.reason, 'use container nodes: --runtime docker');
}

/** A user's command keeps the host's root directory, where Corral cannot create a mount point. */
export function sessionMountWarnings({ mount = [] }: ClusterPlan): readonly PlanWarning[] {
  return [...new Set(mount.map(({ path }) => path))]
    .filter((path) => !isInsideReplacedDir(path))
    .map((path) => ({
      text:
        `on process nodes, only units see the mount at ${path}; commands and shells find it at ` +
        `.${path}. A path in /opt or /srv is the same for both`,
    }));
}

/** Files are copied on the host, which sees an empty mount point. Throws ClusterError E_FAILED. */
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
