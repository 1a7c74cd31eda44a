import { describe, expect, it } from 'vitest';
import { isLongOutage, updateOutage } from '../../src/model/outage.js';
import type { ProbeResult } from '../../src/model/outage.js';

describe('outage detection', () => {
  it.each<readonly [boolean, readonly ProbeResult[]]>([
    [false, []],
    [true, ['refused']],
    [false, ['silent']],
    [true, ['refused', 'silent']],
    [true, ['refused', 'refused', 'silent']],
    [true, ['refused', 'has no leader', 'silent']],
    [false, ['refused', 'silent', 'silent']],
    [false, ['has no leader', 'has a leader', 'has a leader']],
    // Two of four members are not a quorum.
    [true, ['refused', 'refused', 'silent', 'silent']],
    [false, ['refused', 'refused', 'silent', 'silent', 'silent']],
  ])('reports outage = %s for the probe results %j', (provesOutage, results) => {
    expect(updateOutage(undefined, results, 5) !== undefined).toBe(provesOutage);
  });

  it('tracks an outage from its first probe to its last, and resets it after a gap', () => {
    const first = updateOutage(undefined, ['refused'], 5);
    const second = updateOutage(first, ['refused'], 9);
    const interrupted = updateOutage(second, ['silent'], 12);

    expect(second).toEqual({ sinceMs: 5, lastSeenMs: 9 });
    expect(updateOutage(interrupted, ['refused'], 14)).toEqual({ sinceMs: 14, lastSeenMs: 14 });
  });
});

it('treats an outage of at least half a TTL as long', () => {
  expect([isLongOutage(14_999, 30_000), isLongOutage(15_000, 30_000)]).toEqual([false, true]);
});
