// Tests when the remaining time of a lease makes two members differ.
import { expect, it } from 'vitest';
import { findDisagreement, readState } from '../../src/check/sequences/expiring-state.js';
import type { MemberClient } from '../../src/check/sequences/member-client.js';

const longTtl = 30 * 24 * 3_600;

it.for([0, -1])('reports a long lease with %i s left', async (remaining) => {
  expect(await compareWithNewLease(longTtl, remaining)).toMatch(
    /^lease 7 .* with no time left on n2$/,
  );
});

it.for([
  [longTtl, 1],
  [5, 0],
] as const)('accepts a lease of %i s with %i s left', async ([grantedTtl, remaining]) => {
  expect(await compareWithNewLease(grantedTtl, remaining)).toBeUndefined();
});

/** The lease has all its time left on n1, and `remaining` seconds on n2. */
async function compareWithNewLease(
  grantedTtl: number,
  remaining: number,
): Promise<string | undefined> {
  const read = (ttl: number) => {
    const lease = { id: 7n, grantedTtl, ttl, keys: [] };
    const etcd3 = {
      list: () => Promise.resolve({ kvs: [] }),
      call: (method: string) =>
        Promise.resolve(method === 'leaseLeases' ? { leases: [lease] } : lease),
    };
    return readState({ etcd3 } as unknown as MemberClient, '');
  };
  return findDisagreement(
    new Map([
      ['n1', await read(grantedTtl)],
      ['n2', await read(remaining)],
    ]),
  );
}
