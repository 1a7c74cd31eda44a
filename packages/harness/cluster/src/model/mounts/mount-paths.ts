// Keeps mounts and disks away from the node paths that Corral, etcd, the cloud-config or the operating system
// write to. At such a path, a writable mount would let the node change the user's files, a read-only mount
// would break the node, and a disk from `--disk` would hide the system's files. Does no I/O.
import { posix } from 'node:path';
import { planCloudConfig } from '@corral/cloudinit';
import { getUserData } from '../plan/cloud-config.js';
import type { ClusterPlan, MountRule, NodePlan } from '../plan/cluster-plan.js';
import { selectRules } from '../plan/node-rules.js';
import { currentDataDirs } from '../store-settings/observed-store.js';
import { storeVariables } from '../store-settings/store-settings.js';
import { mountError } from './mount-error.js';
import { isWithin, pathsOverlap } from './path-overlap.js';

/** No mount may be at, above or below `path`. */
type ReservedPath = { readonly path: string; readonly reason: string };

const systemPaths = Object.entries({
  '': 'bin dev lib lib32 lib64 libx32 proc run sbin sys tmp usr root/.ssh home/core/.ssh',
  '/etc':
    'corral coreos environment fleet group gshadow hostname hosts machine-id nsswitch.conf passwd ' +
    'profile.d/corral.sh resolv.conf shadow ssh ssl/certs/ca-certificates.crt systemd',
  '/var': 'lock log/journal run tmp',
  '/var/lib': 'containerd coreos-cloudinit coreos-install corral-undo docker systemd',
}).flatMap(([dir, names]) => names.split(' ').map((name) => `${dir}/${name}`));

/** A boot sets the modes of these directories or creates entries in them. Mounts below them are safe. */
const systemParentDirs = ['/opt', '/srv', '/var/cache', '/var/spool'];

/**
 * The paths that a disk from `--disk` must not overlap. A disk starts empty and can fail, so it must also
 * avoid the files that the system only reads.
 */
const diskSystemPaths = ['/etc', ...systemPaths, '/var/lib/dbus', '/var/lib/dpkg'];

export const otherPathRemedy =
  'use another path on the node, such as a new directory in /opt or /srv';

/** Throws ClusterError E_CONFIG if a mount of the node overlaps a reserved path or another mount. */
export function checkMountPaths(plan: ClusterPlan, node: NodePlan): void {
  const mounts = selectRules(plan.mount, node);
  if (mounts.length === 0) return;
  const reserved = [...listStorePaths(plan, node), ...listCloudConfigPaths(node)];
  for (const [index, mount] of mounts.entries()) {
    checkSystemPaths(mount);
    // Reject nested mounts, because the inner mount point would be created in the outer mount's host
    // directory.
    const earlierMounts = mounts.slice(0, index).map(({ source, path }) => ({
      path,
      reason: `${node.name} also mounts ${source} at ${path}, and mounts cannot overlap`,
    }));
    const conflict = [...reserved, ...earlierMounts].find(({ path }) =>
      pathsOverlap(posix.resolve('/', path), mount.path),
    );
    if (conflict !== undefined) throw mountError(mount, conflict.reason, otherPathRemedy);
  }
}

/** Returns a path of the node's system that a disk at `path` would overlap. */
export function findSystemPathForDisk(path: string): string | undefined {
  return (
    diskSystemPaths.find((systemPath) => pathsOverlap(systemPath, path)) ??
    /^\/var\/lib\/corral[^/]*/.exec(path)?.[0] ??
    systemParentDirs.find((dir) => dir === path)
  );
}

function listStorePaths({ runtime, etcd }: ClusterPlan, node: NodePlan): readonly ReservedPath[] {
  // Reserve both the directories that etcd last used and those in the plan, because they may differ.
  const dirs = [node, { ...node, observedSettings: undefined }]
    .map(currentDataDirs)
    .flatMap(({ dataDir, walDir = '' }) => [dataDir, walDir])
    .map((path) => ({ path, reason: `etcd on ${node.name} keeps its data in ${path}` }));
  const runsOnHost = runtime === 'process' && etcd === undefined;
  const files = [...(storeVariables(node) ?? [])]
    .filter(([name]) => runsOnHost && /^ETCD_\w+_FILE$/.test(name))
    .map(([, path]) => ({
      path,
      reason: `etcd on ${node.name} reads ${path}, but sees mounts only with --runtime docker`,
    }));
  return [...dirs, ...files].filter(({ path }) => path !== '');
}

function listCloudConfigPaths(node: NodePlan): readonly ReservedPath[] {
  const userData = getUserData(node);
  if (userData.kind !== 'cloud-config') return [];
  // Ignore failures here, because they are reported when the cloud-config is validated and applied.
  return planCloudConfig(userData.config, {}, { onFailure: () => undefined }).flatMap((step) => {
    const location = `${node.cloudConfig.file}${step.line === undefined ? '' : `:${step.line}`}`;
    if (step.kind === 'file')
      return [{ path: step.path, reason: `${location} writes ${step.path}` }];
    if (step.kind !== 'user') return [];
    const home = step.user.homedir || `/home/${step.user.name}`;
    return [{ path: `${home}/.ssh`, reason: `${location} sets up the home directory ${home}` }];
  });
}

function checkSystemPaths(mount: MountRule): void {
  const systemPath =
    systemPaths.find((path) => pathsOverlap(path, mount.path)) ??
    systemParentDirs.find((dir) => dir === mount.path);
  if (systemPath !== undefined)
    throw mountError(mount, `the node's system manages ${systemPath}`, otherPathRemedy);
  if (mount.isWritable && isWithin(mount.path, '/etc')) {
    const reason = "the node's system writes to /etc, so a mount there must be read-only";
    throw mountError(mount, reason, 'omit :rw', otherPathRemedy);
  }
}
