// Locates the Kubernetes binaries for the tests that need them.
import { errorMessage } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { findBinaries } from '@corral/kubernetes';
import type { KubernetesBinaries } from '@corral/kubernetes';

export function findKubernetesOrReport(
  options: Parameters<typeof findBinaries>[1],
): KubernetesBinaries | undefined {
  try {
    return findBinaries(process.env, options);
  } catch (error) {
    reportNotTested(
      `Kubernetes is not tested here: ${errorMessage(error)}; conda-forge's kubernetes-server has it`,
    );
    return undefined;
  }
}
