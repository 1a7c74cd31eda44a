import { describe, expect, it } from 'vitest';
import { checkLocks } from '../../src/index.js';
import type { LockAttempt, TimelineEvent } from '../../src/index.js';

/** Creates a lock hold whose lease was kept alive for ten seconds and then released. Times are in milliseconds. */
function hold(overrides: Partial<LockAttempt>): LockAttempt {
  return {
    client: 1,
    lock: '/locks/a',
    createRevision: 10,
    ttl: 2_000,
    renewedAt: 10_000,
    leftAt: 10_001,
    seenAt: 10_001,
    ...overrides,
  };
}

const firstHolder = hold({ heldFrom: 11, lastWrite: 14, goneFrom: 20 });
const nextHolder = hold({ client: 2, createRevision: 12, heldFrom: 20, lastWrite: 25 });
const stoppedRenewing = { renewedAt: 0, leftAt: 1 };

function summarize(holds: readonly LockAttempt[], marks: readonly TimelineEvent[] = []): string {
  const verdict = checkLocks({ holds, marks });
  return verdict.kind === 'violation' ? verdict.reason : `${verdict.holds} on ${verdict.locks}`;
}

describe('checkLocks', () => {
  it('accepts successive holders, and a waiter that never acquires the lock', () => {
    const waiter = hold({ client: 3, createRevision: 13, goneAt: 12_000 });
    const otherLockHolder = hold({ lock: '/locks/b', heldFrom: 12, lastWrite: 30 });

    expect(summarize([nextHolder, waiter, firstHolder, otherLockHolder])).toBe('3 on 2');
    expect(summarize([])).toBe('0 on 0');
  });

  it('allows a former holder to learn late that its lease has expired', () => {
    const formerHolder = hold({ ...stoppedRenewing, heldFrom: 11, lastWrite: 19, goneAt: 30_000 });

    expect(summarize([formerHolder, nextHolder])).toBe('2 on 1');
  });

  it.each<[string, readonly LockAttempt[], string]>([
    [
      'a write by a former holder',
      [hold({ heldFrom: 11, lastWrite: 21 }), hold({ createRevision: 11 }), nextHolder],
      'client 1 wrote at revision 21, but client 2 had held the lock since revision 20',
    ],
    [
      'a write by a client whose lock key was deleted',
      [hold({ heldFrom: 11, lastWrite: 21, goneFrom: 20 })],
      'client 1 wrote at revision 21, but its lock key was already deleted at revision 20',
    ],
    [
      'a lease that expired early',
      [hold({ heldFrom: 11, goneAt: 11_900 })],
      'client 1 lost its lease 1900 ms after a renewal that was granted for 2000 ms',
    ],
    [
      'a lease that failed to expire',
      [hold({ ...stoppedRenewing, heldFrom: 11, seenAt: 12_100 })],
      'client 1 stopped renewing its lease, but its lock key still existed 10099 ms after the lease should have expired',
    ],
  ])('detects %s', (_name, holds, reason) => {
    expect(summarize(holds)).toBe(reason);
  });

  it('accepts a write at the very revision at which the lock was lost or passed on', () => {
    expect(summarize([hold({ heldFrom: 11, lastWrite: 20, goneFrom: 20 }), nextHolder])).toBe(
      '2 on 1',
    );
  });

  it('names the lock and the client of a violation', () => {
    expect(checkLocks({ holds: [hold({ client: 7, goneAt: 11_999 })], marks: [] })).toMatchObject({
      lock: '/locks/a',
      client: 7,
    });
  });

  it.each<[string, readonly TimelineEvent[], number]>([
    ['its last renewal', [], 12_001],
    ['a fault', [{ at: 100, until: 500, kind: 'fault', text: 'cut' }], 12_500],
    [
      'a fault, whatever happens later',
      [
        { at: 100, until: 500, kind: 'fault', text: 'cut' },
        { at: 12_502, kind: 'election', text: '' },
      ],
      12_500,
    ],
  ])('lets a lease outlive its TTL by exactly 10 s after %s', (_name, marks, deadline) => {
    const summarizeAt = (seenAt: number): string =>
      summarize([hold({ ...stoppedRenewing, seenAt })], marks);

    expect(summarizeAt(deadline)).toBe('0 on 1');
    expect(summarizeAt(deadline + 1)).toMatch(/existed 10001 ms after/);
  });

  it('is not misled by events after a lease was last seen, or before its last renewal', () => {
    const marks = [0, 12_003, 12_004].map((at) => ({ at, kind: 'election', text: '' }) as const);

    expect(summarize([hold({ ...stoppedRenewing, seenAt: 12_002 })], marks)).toMatch(
      /existed 10001 ms/,
    );
  });

  it('counts an election at the moment at which a lease was last seen', () => {
    expect(
      summarize(
        [hold({ ...stoppedRenewing, seenAt: 30_000 })],
        [{ at: 30_000, kind: 'election', text: '' }],
      ),
    ).toBe('0 on 1');
  });

  it('gives a lease more time to expire after a fault or an election', () => {
    const overdueHold = hold({ ...stoppedRenewing, seenAt: 30_000 });
    const fault = { at: 2_000, until: 17_000, kind: 'fault', text: 'cut' } as const;
    const election = { at: 18_100, kind: 'election', text: 'n2 leads' } as const;

    expect(summarize([overdueHold], [fault])).toMatch(
      /existed 11000 ms after the lease should have expired/,
    );
    expect(summarize([overdueHold], [fault, election])).toBe('0 on 1');
    expect(summarize([overdueHold], [{ ...election, at: 30_001 }])).toMatch(/27999 ms after/);
  });
});
