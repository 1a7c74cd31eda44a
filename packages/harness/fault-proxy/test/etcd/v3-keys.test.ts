// Tests which key changes the proxy derives from the calls of etcd's election service.
import { expect, it } from 'vitest';
import { getChanges } from '../../src/etcd/requests/v3-keys.js';
import { singleKeyRange } from '../../src/requests/key-ranges.js';

const leader = { name: 'primary', key: 'primary/7', rev: 2, lease: 7n };

it.each([
  ['campaign', { value: 'a' }, { leader }, { lease: 7n, value: 'a' }],
  ['proclaim', { leader, value: 'b' }, {}, { lease: 7n, value: 'b' }],
  ['resign', { leader }, {}, { lease: 'deleted' }],
] as const)("records how %s changes the leader's key", (name, request, response, change) => {
  expect(getChanges(name, request, response)).toEqual([
    { keys: singleKeyRange(leader.key), ...change },
  ]);
});
