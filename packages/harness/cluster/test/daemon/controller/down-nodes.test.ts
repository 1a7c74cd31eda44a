// Tests which nodes `up` and `start` bring back in a running cluster.
import type { Fault } from '@corral/check';
import { expect, it } from 'vitest';
import { selectNodesToStart } from '../../../src/daemon/controller/down-nodes.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';

const status = stoppedStatus(testPlan());
const killed = { state: 'killed' } as const;
const damaged = { damage: { kind: 'data', cause: 'corrupt log' } } as const;

/** The nodes are named n1, n2 and so on. */
function select(overrides: readonly Partial<NodeStatus>[], ...specs: readonly Fault[]): string {
  const nodes = overrides.map((fields, i) => nodeStatus(`n${i + 1}`, fields));
  const faults = specs.map((spec, i) => ({ id: i + 1, spec, since: '', until: null }));
  return selectNodesToStart({ ...status, nodes }, faults)
    .map(({ name }) => name)
    .join();
}

it('starts stopped, killed and paused nodes, but no removed one', () => {
  const removed = { ...killed, removed: true } as const;

  expect(select([{ state: 'stopped' }, killed, { state: 'paused' }, removed, {}])).toBe('n1,n2,n3');
});

it('leaves a node down only if a fault took it down', () => {
  const faults = [
    { kind: 'kill', node: 'n1' },
    { kind: 'clock', node: 'n2', offsetMs: 1 },
  ] as const;

  expect(select([killed, killed, {}], ...faults)).toBe('n2');
});

it('starts all nodes if all are down, even those of a fault', () => {
  expect(select([killed, killed], { kind: 'kill', node: 'n1,n2' })).toBe('n1,n2');
});

it('restarts damaged members only if they prevent a quorum', () => {
  expect(select([damaged, {}, {}])).toBe('');
  expect(select([damaged, damaged, {}, { ...damaged, role: 'worker' }])).toBe('n1,n2');
});

it('does not restart a damaged member whose disk has a fault', () => {
  const nodes = [damaged, { ...damaged, state: 'paused' }, damaged] as const;

  expect(select(nodes, { kind: 'disk', node: 'n1', error: true })).toBe('n2,n3');
});
