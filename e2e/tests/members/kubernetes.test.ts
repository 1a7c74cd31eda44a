// The control plane of Kubernetes keeps all that it has while the leader of its store is killed.
import { it } from 'vitest';
import { programsHere } from '../../support/kubernetes/programs-here.js';
import { runTrial } from '../../tools/kubernetes/trial.js';

const programs = programsHere({ hasControllers: true });

it.runIf(programs !== undefined)('Kubernetes outlives the leader of its store', async () => {
  const outages = ['kill'] as const;
  const say = (): void => undefined;

  // It rejects when anything is lost.
  const { signal } = new AbortController();
  await runTrial({ programs: programs!, store: 'corral', outages, objects: 200, say, signal });
});
