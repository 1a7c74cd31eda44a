// Tests which host ports the `publish` rules get.
import { expect, it } from 'vitest';
import { assignHostPorts } from '../../../src/daemon/publish/assign-ports.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { testPlan } from '../../support/plan.js';

const plan = { ...testPlan({ name: 'p', central: 1, workers: 2 }), discoveryPort: 21_000 };
const earlier = { node: 'w1', port: 80, hostPort: 25_000 };

function assign(fields: Partial<ClusterPlan>, isFree = true, reserved: readonly number[] = []) {
  return assignHostPorts(
    { ...plan, ...fields },
    () => Promise.resolve(isFree),
    () => new Set(reserved),
  );
}

it('gives each selected node one host port, and prefers a fixed one', async () => {
  const ports = await assign({
    publish: [
      { target: 'worker', port: 80 },
      { target: 'w2', port: 80, hostPort: 21_001 },
    ],
  });

  expect(ports).toMatchObject([{ node: 'w1' }, { node: 'w2', hostPort: 21_001 }]);
  expect(ports[0]?.hostPort).toBeGreaterThan(21_001);
});

it('keeps an earlier host port unless another program has taken it', async () => {
  const fields = { publish: [{ target: 'w1', port: 80 }], publishedPorts: [earlier] } as const;

  expect(await assign(fields)).toEqual([earlier]);
  expect(await assign(fields, false)).not.toContainEqual(earlier);
});

it('moves a chosen host port that a new rule fixes for another node', async () => {
  const ports = await assign({
    publish: [
      { target: 'w1', port: 80 },
      { target: 'w2', port: 80, hostPort: earlier.hostPort },
    ],
    publishedPorts: [earlier],
  });

  expect(ports.filter(({ hostPort }) => hostPort === earlier.hostPort)).toMatchObject([
    { node: 'w2' },
  ]);
});

it('skips the ports of other clusters, which look free while those are stopped', async () => {
  const reserved = Array.from({ length: 100 }, (_, i) => plan.discoveryPort + 1 + i);

  const [published] = await assign({ publish: [{ target: 'w1', port: 80 }] }, true, reserved);

  expect(published?.hostPort).toBeGreaterThan(Math.max(...reserved));
});
