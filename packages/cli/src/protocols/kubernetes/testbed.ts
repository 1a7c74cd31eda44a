// Starts a Kubernetes control plane on a temporary cluster. This directory is loaded only with
// `--kubernetes`.
import { join } from 'node:path';
import { findInstallation } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { Testbed, findBinaries } from '@corral/kubernetes';
import type { KubernetesBinaries } from '@corral/kubernetes';
import type { Context } from '../../context/context.js';
import { withUserPath } from '../../context/user-path.js';
import { directMemberUrls } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/** Throws ClusterError E_PROGRAM_MISSING. Call this before booting the cluster, so that the error appears early. */
export function findControlPlaneBinaries(
  { controllers }: BootFlags,
  { environment }: Context,
): KubernetesBinaries {
  return findBinaries(withUserPath(environment), { hasControllers: controllers === true });
}

/**
 * The API server connects through the cluster's client endpoints, so faults on the `client` link
 * affect it. Throws ClusterError.
 */
export async function startTestbed(
  cluster: Cluster,
  programs: KubernetesBinaries,
  { signal }: Context,
  { isForSearch = false } = {},
): Promise<Testbed> {
  return Testbed.start({
    programs,
    files: findInstallation(),
    etcdServers: await cluster.endpoints(),
    members: await directMemberUrls(cluster),
    folder: join(cluster.folder, 'kubernetes'),
    isForSearch,
    signal,
  });
}
