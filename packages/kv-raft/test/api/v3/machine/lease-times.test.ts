// Lease expiry times after a leader change.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { LeaseExpiryTracker } from '../../../../src/api/v3/machine/lease-times.js';

it('extends leases that were granted before a leader change, but not those granted after it', async () => {
  const clock = new ManualClock();
  const times = new LeaseExpiryTracker(clock);
  times.granted(1n, 10);
  await clock.advance(4_000);
  const electedAt = clock.now();
  await clock.advance(100);
  times.granted(2n, 10);
  await clock.advance(200);
  const leases = [1n, 2n].map((id) => ({
    id,
    grantedTtl: 10,
    renewedAt: 0,
    keys: new Set<never>(),
  }));

  times.promoted(leases, clock.now() - electedAt, 1_000);

  expect([times.left(1n), times.left(2n)]).toEqual([10_700, 9_800]);
});
