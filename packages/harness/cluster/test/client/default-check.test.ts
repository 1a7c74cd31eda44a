import { describeGaps } from '@corral/check/check';
import { expect, it } from 'vitest';
import { listWorkerGaps } from '../../src/client/check/default-check.js';
import { nodeStatus } from '../support/node-status.js';

const member = nodeStatus('n1');
const nodes = [member, ...['w1', 'w2'].map((name) => nodeStatus(name, { role: 'worker' }))];

it.each([
  [['w1', 'w2'], [], []],
  [[], [], ['workers (none runs an etcd proxy)']],
  [['w1'], [], ['workers without an etcd proxy (w2)']],
  [[], ['w2'], ['read-only workers (w2)', 'workers without an etcd proxy (w1)']],
])(
  'with the proxies %j and the read-only proxies %j, a check does not cover %j',
  (workers, readOnlyWorkers, gaps) => {
    expect(describeGaps(listWorkerGaps(nodes, { workers, readOnlyWorkers }))).toEqual(gaps);
  },
);

it('says that a cluster has no workers to cover', () => {
  expect(listWorkerGaps([member], { workers: [], readOnlyWorkers: [] })).toEqual([
    { kind: 'limit', subject: 'workers', reason: 'there are none' },
  ]);
});
