// For tests that need the programs of Kubernetes.
import { errorMessage } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { findPrograms } from '@corral/kubernetes';
import type { Programs } from '@corral/kubernetes';

/** Undefined where they are missing, which is told. */
export function programsHere(wanted: Parameters<typeof findPrograms>[1]): Programs | undefined {
  try {
    return findPrograms(process.env, wanted);
  } catch (error) {
    reportNotTested(
      `Kubernetes is not tested here: ${errorMessage(error)}; conda-forge's kubernetes-server has it`,
    );
    return undefined;
  }
}
