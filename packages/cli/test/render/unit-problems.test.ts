import { expect, it } from 'vitest';
import { formatUnitProblems } from '../../src/render/unit-problems.js';
import type { ClusterStatus } from '@corral/cluster';

type Node = ClusterStatus['nodes'][number];

it('lists a shared problem once, and omits active units and stopped nodes', () => {
  const skippedUnit = { name: 'fleet.service', state: 'skipped', reason: 'not there yet' } as const;
  const failedUnit = { name: 'mine.service', state: 'failed', reason: 'it exited with 1' } as const;
  const activeUnit = { name: 'etcd2.service', state: 'active' } as const;
  const nodes = [
    {
      name: 'n1',
      state: 'running',
      units: [activeUnit, skippedUnit, failedUnit],
      warnings: ['a.yaml is gone'],
    },
    { name: 'n2', state: 'running', units: [activeUnit, skippedUnit] },
    { name: 'n3', state: 'killed', units: [failedUnit] },
  ] as readonly Partial<Node>[] as readonly Node[];

  expect(formatUnitProblems({ nodes, notes: ['namespaces are disabled: enable them'] })).toEqual([
    '  n1 n2  fleet.service  skipped: not there yet',
    '  n1  mine.service  failed: it exited with 1',
    '  n1  warning: a.yaml is gone',
    '  note: namespaces are disabled: enable them',
  ]);
});

it('shows a unit that is still starting as "starting", not "skipped"', () => {
  const units = [{ name: 'fleet.service', state: 'skipped', reason: 'starting' }] as const;
  const nodes = [{ name: 'n1', state: 'running', units }] as readonly Partial<Node>[];

  expect(formatUnitProblems({ nodes: nodes as readonly Node[] })).toEqual([
    '  n1  fleet.service  starting',
  ]);
});
