// Starts a Kubernetes control plane on a temporary cluster. This directory is loaded only with
// `--kubernetes`.
import { join, resolve } from 'node:path';
import { findInstallation } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { ClusterError } from '@corral/kit';
import { withUserPath } from '@corral/kit';
import { Testbed, findBinaries, mayDownloadAssets } from '@corral/kubernetes';
import type { KubernetesBinaries } from '@corral/kubernetes';
import type { Context } from '../../context/context.js';
import { directMemberUrls } from '../../temporary-cluster/boot.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/**
 * Finds the Kubernetes binaries. If they are missing, returns undefined if the test command may download them,
 * and otherwise throws ClusterError E_PROGRAM_MISSING. Call this before booting the cluster, so that the error
 * appears early.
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
 * Finds the binaries that a test command has downloaded or chosen. Throws ClusterError E_PROGRAM_MISSING.
 *
 * `programs` holds the binaries of the API server in KUBECONFIG. Only that server can have controllers, and
 * with controllers it does not use the project's bin/k8s. This function then skips bin/k8s too, so that all
 * servers have the same version unless the command sets KUBEBUILDER_ASSETS.
 */
export function findCommandBinaries(
  { cwd = '.', assets }: Readonly<Partial<Record<'cwd' | 'assets', string | undefined>>>,
  programs: KubernetesBinaries | undefined,
  { environment, folder }: Pick<Context, 'environment' | 'folder'>,
): KubernetesBinaries {
  const usesProject = programs?.controllers === undefined;
  return findBinaries(
    {
      ...withUserPath(environment),
      KUBEBUILDER_ASSETS: assets ?? environment['KUBEBUILDER_ASSETS'],
    },
    { hasControllers: false, ...(usesProject && { cwd: resolve(folder, cwd) }) },
  );
}

/**
 * Starts a Kubernetes testbed that stores its data in `cluster`. The API server connects through the cluster's
 * client endpoints, so faults on the `client` link affect it. Throws ClusterError.
 */
export async function startTestbed(
  cluster: Cluster,
  programs: KubernetesBinaries | undefined,
  context: Context,
  options: {
    readonly isForSearch?: boolean;
    readonly onMissingBinary?: (error: ClusterError) => void;
  },
): Promise<Testbed> {
  return Testbed.start({
    ...options,
    programs,
    findPrograms: (location) => findCommandBinaries(location, programs, context),
    files: findInstallation(),
    etcdServers: await cluster.endpoints(),
    members: await directMemberUrls(cluster),
    folder: join(cluster.folder, 'kubernetes'),
    signal: context.signal,
  });
}
