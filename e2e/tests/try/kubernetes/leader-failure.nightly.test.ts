// Tests that a Kubernetes control plane loses no data when its etcd leader is killed.
import { it } from 'vitest';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';
import { runTrial } from '../../../tools/kubernetes/trial.js';

const binaries = findKubernetesOrReport({ hasControllers: true });

it.runIf(binaries !== undefined)(
  'Kubernetes loses no data when the etcd leader is killed',
  async () => {
    const outages = ['kill'] as const;
    const log = (): void => undefined;

    // `runTrial` rejects if any data is lost, so no assertion is needed.
    const { signal } = new AbortController();
    await runTrial({
      binaries: binaries!,
      store: 'corral',
      outages,
      objectCount: 200,
      log,
      signal,
    });
  },
);
