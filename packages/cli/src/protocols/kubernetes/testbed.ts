// A control plane of Kubernetes on the cluster of a command. Only commands with --kubernetes load this folder.
import { join } from 'node:path';
import { findInstallation } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { Testbed, findPrograms } from '@corral/kubernetes';
import type { Programs } from '@corral/kubernetes';
import type { Context } from '../../context/context.js';
import { withUsersPath } from '../../context/users-path.js';
import { membersOf } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/** Nobody waits for a boot to learn that they are missing. Throws ClusterError E_PROGRAM_MISSING. */
export function programsFor({ controllers }: BootFlags, { environment }: Context): Programs {
  return findPrograms(withUsersPath(environment), { hasControllers: controllers === true });
}

/** Faults of the cluster's client reach the API server. Throws ClusterError. */
export async function startTestbed(
  cluster: Cluster,
  programs: Programs,
  { signal }: Context,
  { isForSearch = false } = {},
): Promise<Testbed> {
  return Testbed.start({
    programs,
    files: findInstallation(),
    etcdServers: await cluster.endpoints(),
    members: await membersOf(cluster),
    folder: join(cluster.folder, 'kubernetes'),
    isForSearch,
    signal,
  });
}
