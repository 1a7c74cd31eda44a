import { requestFaultKinds } from '@corral/fault-proxy';
import type { RequestFault } from '@corral/fault-proxy';
import { expect, it } from 'vitest';
import { formatFaultId, parseFaultId } from '../../src/runs/fault-id.js';

it.each<[string, RequestFault]>([
  ['Txn: if a#1=b: put a#12=refused', { name: 'Txn: if a#1=b: put a', count: 12, kind: 'refused' }],
  ['Put a#1=answer-lost-twice', { name: 'Put a', count: 1, kind: 'answer-lost', times: 2 }],
  ['#1=late-start', { name: '', count: 1, kind: 'late-start' }],
])('formats a fault as the ID %s, and parses that ID back', (id, fault) => {
  expect(formatFaultId(fault)).toBe(id);
  expect(parseFaultId(id, requestFaultKinds.etcd)).toEqual(fault);
});

it.each(['delete queue/0', 'a#1=stale-cache'])(
  'rejects "%s", which is not the ID of an etcd fault',
  (text) => {
    expect(parseFaultId(text, requestFaultKinds.etcd)).toBeUndefined();
  },
);
