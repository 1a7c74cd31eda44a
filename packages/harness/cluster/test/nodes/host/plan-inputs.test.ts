import { expect, it } from 'vitest';
import { candidateClusterNumbers } from '../../../src/model/planner/plan.js';
import { firstContainerPort, firstProcessPort } from '../../../src/nodes/host/plan-inputs.js';

const listPorts = (first: number, length: number): readonly number[] =>
  Array.from({ length }, (_, i) => first + i);

it('leaves 40 ports to each container cluster and 8 to each process cluster', () => {
  const ports = candidateClusterNumbers('any').flatMap((number) => [
    ...listPorts(firstContainerPort(number), 40),
    ...listPorts(firstProcessPort(number), 8),
  ]);

  expect(new Set(ports).size).toBe(ports.length);
  expect(Math.max(...ports)).toBeLessThan(32_000);
});
