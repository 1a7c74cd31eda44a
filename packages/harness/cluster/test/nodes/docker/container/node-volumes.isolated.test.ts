// Tests that a node gets no new container unless all its volumes still exist.
import type { Engine } from '@corral/images/engine';
import { expect, it, vi } from 'vitest';
import type { NodePlan } from '../../../../src/model/plan/cluster-plan.js';
import {
  findDataLoss,
  listNodeVolumes,
} from '../../../../src/nodes/docker/container/node-volumes.js';
import { testPlan } from '../../../support/plan.js';

const listVolumes = vi.hoisted(() => vi.fn<() => { Name: string }[]>());

vi.mock('../../../../src/nodes/docker/engine/cluster-resources.js', () => ({ listVolumes }));
vi.mock('../../../../src/model/plan/compose-plan.js', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  listSharedVolumes: () => ['files'],
}));

it('names each missing volume, also one that the node shares', async () => {
  const plan = { ...testPlan({ runtime: 'docker', workers: 1 }), hasStateVolumes: true } as const;
  const ref = { key: { home: '/home', name: 'a' }, plan, node: plan.nodes.at(-1) as NodePlan };
  const names = listNodeVolumes(ref).map(({ name }) => name);
  const findLossWithout = (missing: string) => {
    listVolumes.mockReturnValue(names.filter((name) => name !== missing).map((Name) => ({ Name })));
    return findDataLoss({} as Engine, ref);
  };

  expect(names).toContainEqual(expect.stringContaining('files-shared'));
  expect(await findLossWithout('')).toBeUndefined();
  for (const name of names) expect(await findLossWithout(name)).toContain(name);
});
