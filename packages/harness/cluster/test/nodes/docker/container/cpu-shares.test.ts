import type { Engine } from '@corral/images/engine';
import { expect, it } from 'vitest';
import { updateCpuShares } from '../../../../src/nodes/docker/container/cpu-shares.js';
import { testPlan } from '../../../support/plan.js';

it.each([
  [2, 'n1', []],
  [10, 'n2', ['n2 10240']],
  [10, 'w3', []],
  [10, 'w10', ['n1 10240', 'n2 10240', 'n3 10240']],
])(
  'with %i workers, the start of %s tries to set the shares %j',
  async (workers, started, expected) => {
    const updates: string[] = [];
    const getContainer = (name: string) => ({
      update: ({ CpuShares }: { CpuShares: number }) => {
        updates.push(`${name.slice(-2)} ${CpuShares}`);
        return Promise.reject(new Error('no CPU controller'));
      },
    });
    const engine = { docker: { getContainer } } as unknown as Engine;
    const { nodes } = testPlan({ runtime: 'docker', central: 3, workers });

    await updateCpuShares(engine, { name: 'a', home: '/a' }, nodes, started);

    expect(updates).toEqual(expected);
  },
);
