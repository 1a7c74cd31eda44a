// Starts a Kubernetes control plane on a temporary cluster. This directory is loaded only with
// `--kubernetes`.
import { join, resolve } from 'node:path';
import { findInstallation } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { ClusterError } from '@corral/kit';
import { Testbed, findBinaries, mayDownloadAssets } from '@corral/kubernetes';
import type { KubernetesBinaries } from '@corral/kubernetes';
import type { Context } from '../../context/context.js';
import { withUserPath } from '../../context/user-path.js';
import { directMemberUrls } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/**
 * Throws ClusterError E_PROGRAM_MISSING. Call this before booting the cluster, so that the error appears early. Returns
 * undefined if the binaries are missing, but the test command may download them.
 */
export function findControlPlaneBinaries(
  { controllers }: BootFlags,
  { environment, folder: cwd }: Context,
): KubernetesBinaries | undefined {
  const hasControllers = controllers === true;
  try {
    return findBinaries(withUserPath(environment), { hasControllers, cwd });
  } catch (error) {
    if (hasControllers || !mayDownloadAssets(cwd)) throw error;
    return undefined;
  }
}

/**
 * The API server connects through the cluster's client endpoints, so faults on the `client` link
 * affect it. Throws ClusterError.
 */
export async function startTestbed(
  cluster: Cluster,
  programs: KubernetesBinaries | undefined,
  { signal, environment, folder }: Context,
  options: {
    readonly isForSearch?: boolean;
    readonly onMissingBinary?: (error: ClusterError) => void;
  },
): Promise<Testbed> {
  return Testbed.start({
    ...options,
    programs,
    findPrograms: ({ cwd = folder, assets = environment['KUBEBUILDER_ASSETS'] }) =>
      findBinaries(
        { ...withUserPath(environment), KUBEBUILDER_ASSETS: assets },
        { hasControllers: false, cwd: resolve(folder, cwd) },
      ),
    files: findInstallation(),
    etcdServers: await cluster.endpoints(),
    members: await directMemberUrls(cluster),
    folder: join(cluster.folder, 'kubernetes'),
    signal,
  });
}
