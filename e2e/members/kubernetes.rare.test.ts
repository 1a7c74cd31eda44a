// The control plane of Kubernetes keeps all that it has while the leader of its store is killed.
import { errorMessage } from '@corral/kit';
import { tellNotTested } from '@corral/kit/testing';
import { it } from 'vitest';
import { findPrograms } from '@corral/kubernetes';
import type { Programs } from '@corral/kubernetes';
import { runTrial } from '../kubernetes/trial.js';

const programs = programsHere();

it.runIf(programs !== undefined)('Kubernetes outlives the leader of its store', async () => {
  const outages = ['kill'] as const;
  const say = (): void => undefined;

  // It rejects when anything is lost.
  const { signal } = new AbortController();
  await runTrial({ programs: programs!, store: 'corral', outages, objects: 200, say, signal });
});

function programsHere(): Programs | undefined {
  try {
    return findPrograms(process.env, { hasControllers: true });
  } catch (error) {
    tellNotTested(`Kubernetes is not tested on a cluster here: ${errorMessage(error)}`);
    return undefined;
  }
}
