// Tests what a replica's copy says about its readiness.
import { expect, it } from 'vitest';
import { NodeReadiness } from '../../src/service/node-readiness.js';
import { probe } from '../../src/workload/service-workload.js';
import { createWrite } from '../support/fake-service.js';

it.each([
  [['1'], 'its copy does not receive new writes'],
  [['1', '2'], undefined],
  [['1', '3'], undefined],
])('judges the copy %j after a healing that followed write 2', async (copy, problem) => {
  const operations = [1, 2, 3].map((id) => ({ ...createWrite('w1', String(id)), invokedAt: id }));
  const workload = {
    history: { marks: [], operations },
    progress: () => Promise.resolve(),
    isHalted: false,
    failures: [],
    [probe]: { timeoutMs: 1_000, nodes: ['w1', 'w2'], readCopy: () => Promise.resolve(copy) },
  };

  expect(await new NodeReadiness([workload], 60_000).findProblem('w2', 2.5, true, undefined)).toBe(
    problem,
  );
});
