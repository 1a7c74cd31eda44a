// Tests a follower's replies to its leader. Replies to stale and duplicate messages must be
// accurate too.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { Harness, append, entry, heartbeat } from './support/harness.js';

/** Creates a follower with entries 1 to 5 compacted, entries 6 and 7 in its log, and commit index 6. */
function createCompactedFollower(): Harness {
  const voters = ['a', 'b', 'c'];
  return new Harness({
    snapshot: { index: 5, term: 1, voters },
    log: [2, 2],
    term: 3,
    commit: 6,
  });
}

describe('an append below the commit index', () => {
  it('is acknowledged only up to the commit index', () => {
    // Entries 3 and 4 came from an earlier leader. The current leader may not have them.
    const harness = new Harness({ log: [1, 1, 2, 2], term: 3, commit: 2 });

    const sent = harness.step(append('b', 3, [0, 0], [1]));

    expect(sent).toMatchObject([{ kind: 'appendReply', to: 'b', accepted: true, index: 2 }]);
    expect(harness.core.status()).toMatchObject({ lastIndex: 4, commit: 2 });
  });

  it('is accepted even if its entries are compacted', () => {
    const harness = createCompactedFollower();

    const sent = harness.step(append('b', 3, [2, 1], [1]));

    expect(sent).toMatchObject([{ accepted: true, index: 6 }]);
  });
});

describe("a leader whose log contradicts this member's committed entries", () => {
  const snapshot = (index: number, term: number): Message => {
    const meta = { index, term, voters: ['a', 'b', 'c'] };
    return { kind: 'snapshot', from: 'b', to: 'a', term: 3, meta };
  };

  it.each<[string, Message, number]>([
    ['a later term at the commit index', append('b', 3, [5, 1], [3]), 6],
    ['an earlier term at the commit index', append('b', 3, [5, 1], [1]), 6],
    ['another term before its entries', append('b', 3, [5, 2], [2]), 5],
    ['another term before entries that follow the commit index', append('b', 3, [6, 3], [3]), 6],
    ['no entry at the commit index', append('b', 3, [6, 0], []), 6],
    [
      'other data in the same term',
      { ...append('b', 3, [5, 1], []), entries: [entry(6, 2, Uint8Array.of(1))] },
      6,
    ],
    ['a later term among the compacted entries', append('b', 3, [2, 1], [1, 3]), 4],
    ['a snapshot of another term', snapshot(6, 3), 6],
    ['a snapshot of a later term among the compacted entries', snapshot(3, 3), 3],
  ])('is fatal if it has %s', (_, message, index) => {
    expect(() => createCompactedFollower().step(message)).toThrow(
      expect.objectContaining({
        code: 'E_RAFT_INVARIANT',
        message: expect.stringContaining(`entry ${index} `) as string,
      }) as Error,
    );
  });
});

describe('a snapshot from the leader', () => {
  const snapshotMessage = (index: number, term: number): Message => {
    const meta = { index, term, voters: ['a', 'b', 'c'] };
    return { kind: 'snapshot', from: 'b', to: 'a', term: 3, meta };
  };

  it('is ignored if its index is already compacted', () => {
    const harness = createCompactedFollower();

    const sent = harness.step(snapshotMessage(3, 1));

    expect(sent).toMatchObject([{ accepted: true, index: 6 }]);
    expect(harness.core.status()).toMatchObject({ firstIndex: 6, lastIndex: 7, commit: 6 });
  });

  it("keeps later entries if the log contains the snapshot's last entry", () => {
    const harness = new Harness({ log: [1, 2, 3], term: 3 });

    harness.step(snapshotMessage(2, 2));

    expect(harness.core.status()).toMatchObject({ lastIndex: 3, commit: 2 });
  });
});

describe('a heartbeat that advances the commit index', () => {
  /** Creates a follower that has just acknowledged entries 1 and 2. */
  function createFollower(commitDelayMs = 1): Harness {
    const harness = new Harness({ term: 1, config: { commitDelayMs } });
    harness.step(append('b', 1, [0, 0], [1, 1]));
    return harness;
  }

  it('gets no reply if the follower has just acknowledged an append', () => {
    const harness = createFollower();

    expect(harness.step(heartbeat('b', 1, 1))).toEqual([]);
    expect(harness.core.commit).toBe(1);
  });

  it('gets a reply if commitDelayMs is 0', () => {
    expect(createFollower(0).step(heartbeat('b', 1, 1))).toMatchObject([
      { kind: 'heartbeatReply' },
    ]);
  });

  it('gets a reply on a new connection, so that the leader resumes replication', () => {
    const harness = createFollower();
    harness.core.reportReachable('b');

    expect(harness.step(heartbeat('b', 1, 1))).toMatchObject([{ kind: 'heartbeatReply' }]);
  });

  // Otherwise a leader on a slow link might not hear from the follower in time.
  it('gets a reply if the follower has not replied since its last tick', () => {
    const harness = createFollower();
    harness.tick(1);

    expect(harness.step(heartbeat('b', 1, 1))).toMatchObject([{ kind: 'heartbeatReply' }]);
  });

  it.each([
    ['carries a read round', heartbeat('b', 1, 1, 7)],
    ['repeats the known commit index', heartbeat('b', 1, 0)],
  ])('gets a reply if it %s', (_label, message) => {
    expect(createFollower().step(message)).toMatchObject([{ kind: 'heartbeatReply' }]);
  });
});
