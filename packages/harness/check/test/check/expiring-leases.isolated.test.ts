// Tests the verdict on a lease that runs out during an election, against a model of a cluster's leases.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { ExpiringLeases } from '../../src/check/sequences/expiring-leases.js';
import { installFakeClock } from '../support/fake-clock.js';

type Scenario = {
  readonly restartsTtl: boolean;
  readonly isolationMs?: number;
  readonly electionMs?: number;
  /** How long a follower's responses take to arrive. */
  readonly latencyMs?: number;
};

async function run({ restartsTtl, isolationMs = 10, electionMs = 1_200, latencyMs = 1 }: Scenario) {
  const clock = installFakeClock();
  const ttlMs = 2_000;
  const expiries: number[] = [];
  let isolatedAt = Infinity;
  const isGone = (expiry: number): boolean => {
    const electedAt = isolatedAt + electionMs;
    if (expiry < isolatedAt) return true;
    return clock.now() >= (restartsTtl ? electedAt + ttlMs : Math.max(expiry, electedAt + 500));
  };
  const call = async (method: string, { id }: { readonly id?: bigint }) => {
    if (method === 'leaseGrant')
      return {
        id: BigInt(expiries.push(clock.now() + ttlMs) - 1),
        ttl: 2,
        header: { raftTerm: 1 },
      };
    const raftTerm = clock.now() < isolatedAt + electionMs ? 1 : 2;
    const response =
      method === 'status' ? { raftTerm } : { ttl: isGone(expiries[Number(id)]!) ? -1 : 0 };
    await systemClock.sleep(latencyMs);
    return response;
  };
  const member = { call } as unknown as ConstructorParameters<typeof ExpiringLeases>[0];
  using leases = new ExpiringLeases(member, [member, member]);
  await clock.settle(leases.start());
  await clock.advance(isolationMs);
  isolatedAt = clock.now();
  return await clock.settle(leases.verify());
}

it.for([10, 700, 5_000])(
  'reports a leader that expires the lease at once, after an isolation that took %i ms',
  async (isolationMs) => {
    expect(await run({ restartsTtl: false, isolationMs })).toEqual({
      kind: 'violation',
      reason: expect.stringMatching(
        /TTL of 2 s expired at most \d+ ms after an election/,
      ) as string,
    });
  },
);

it.for([{}, { isolationMs: 5_000 }, { electionMs: 20_000 }, { latencyMs: 900 }])(
  'accepts a leader that restarts the TTL, given %j',
  async (timing) => {
    expect(await run({ restartsTtl: true, ...timing })).toEqual({ kind: 'passed' });
  },
);

it('proves nothing if the election ends before a lease has run out', async () => {
  expect(await run({ restartsTtl: true, electionMs: 20 })).toMatchObject({ kind: 'not-covered' });
});
