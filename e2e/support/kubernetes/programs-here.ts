// Locates the Kubernetes binaries for the tests that need them.
import { errorMessage } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { findPrograms } from '@corral/kubernetes';
import type { Programs } from '@corral/kubernetes';

/** Returns undefined if the binaries are missing, and reports that the Kubernetes tests are skipped. */
export function programsHere(options: Parameters<typeof findPrograms>[1]): Programs | undefined {
  try {
    return findPrograms(process.env, options);
  } catch (error) {
    reportNotTested(
      `Kubernetes is not tested here: ${errorMessage(error)}; conda-forge's kubernetes-server has it`,
    );
    return undefined;
  }
}
