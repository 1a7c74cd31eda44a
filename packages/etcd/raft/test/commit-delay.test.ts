// Tests how followers learn the commit index: from the next append, or from a heartbeat after a delay.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { appendAck, heartbeatReply, filterByKind, createStableLeader } from './support/harness.js';
import type { Harness } from './support/harness.js';

const delayMs = 7;

/**
 * Creates a leader with a commit delay. Its log is `log` plus the empty entry of its own term, and
 * all followers know that it is committed.
 */
function createLeader(log: readonly number[] = []): Harness {
  const harness = createStableLeader({ log, config: { commitDelayMs: delayMs } });
  harness.core.wake(wakeTokens(harness).at(-1)!);
  harness.drain();
  harness.readys.length = 0;
  return harness;
}

function wakeTokens(harness: Harness): readonly number[] {
  return harness.readys.flatMap(({ wake }) => wake?.token ?? []);
}

/** Formats each heartbeat as its recipient and commit index. */
function heartbeatCommits(sent: readonly Message[]): readonly string[] {
  return filterByKind(sent, 'heartbeat').map(({ to, commit }) => `${to} ${commit}`);
}

function fireWake(harness: Harness, token: number | undefined): readonly string[] {
  harness.core.wake(token!);
  return heartbeatCommits(harness.drain());
}

describe('delayed commit index', () => {
  it('is sent with the next append, without a message of its own', () => {
    const harness = createLeader();
    harness.propose();

    const immediate = harness.acknowledge('b', 2);
    const wakeRequest = harness.readys.find((ready) => ready.wake !== undefined)?.wake;
    const appends = filterByKind(harness.propose(), 'append');
    harness.core.wake(wakeRequest!.token);
    const afterWake = harness.drain();

    expect(immediate).toEqual([]);
    expect(wakeRequest).toMatchObject({ afterMs: delayMs });
    expect(appends.map(({ to, commit }) => `${to} ${commit}`)).toEqual(['b 2', 'c 2']);
    expect(afterWake).toEqual([]);
  });

  it('is sent in a heartbeat if no append follows', () => {
    const harness = createLeader();
    harness.propose();
    harness.acknowledge('b', 2);
    harness.acknowledge('c', 2);

    expect(fireWake(harness, wakeTokens(harness)[0])).toEqual(['b 2', 'c 2']);
  });

  it('is sent to a slow follower after a second delay, once it has the entry', () => {
    const harness = createLeader();
    harness.propose();
    harness.acknowledge('b', 2);

    const first = fireWake(harness, wakeTokens(harness)[0]);
    const immediate = heartbeatCommits(harness.acknowledge('c', 2));
    const second = fireWake(harness, wakeTokens(harness)[1]);

    expect([first, immediate, second]).toEqual([['b 2'], [], ['c 2']]);
  });

  it('keeps its original deadline when more entries commit', () => {
    const harness = createLeader();
    harness.propose();
    harness.propose();
    harness.acknowledge('b', 2);
    harness.acknowledge('b', 3);

    expect(wakeTokens(harness).length).toBe(1);
    expect(fireWake(harness, wakeTokens(harness)[0])).toEqual(['b 3']);
  });

  it('gets a new delay if an append has already carried the previous commit index', () => {
    const harness = createLeader();
    harness.propose();
    harness.propose();
    harness.acknowledge('b', 2);
    harness.propose();
    harness.acknowledge('b', 3);

    const first = fireWake(harness, wakeTokens(harness)[0]);
    const repeated = fireWake(harness, wakeTokens(harness)[0]);
    const second = fireWake(harness, wakeTokens(harness)[1]);
    harness.core.wake(wakeTokens(harness)[1]!);

    expect([first, repeated, second]).toEqual([[], [], ['b 3']]);
    expect([wakeTokens(harness).length, harness.core.hasReady()]).toEqual([2, false]);
  });

  it('is sent to all followers immediately for a membership change', () => {
    const harness = createLeader();
    harness.proposeMembership('update', 'c');

    const immediate = [harness.acknowledge('b', 2), harness.acknowledge('c', 2)].flatMap(
      heartbeatCommits,
    );
    harness.propose();
    const next = [harness.acknowledge('b', 3), harness.acknowledge('c', 3)].flatMap(
      heartbeatCommits,
    );

    expect([immediate, next]).toEqual([['b 2', 'c 2'], []]);
  });

  it('is still delayed while the commit of an earlier membership change is being saved', () => {
    const harness = createLeader();
    harness.proposeMembership('update', 'c');
    harness.propose();
    const changeReady = harness.stepUnsaved(appendAck('b', 1, 2));
    const { number, wake: wakeRequest } = harness.stepUnsaved(appendAck('b', 1, 3));

    expect(heartbeatCommits(changeReady.messages)).toEqual(['b 2']);
    expect(wakeRequest?.afterMs).toBe(delayMs);
    harness.core.saved(number);
    expect(fireWake(harness, wakeRequest?.token)).toEqual(['b 3']);
  });

  it.each([false, true])(
    'is sent immediately to a follower whose client awaits a proposal (with a read: %s)',
    (withRead) => {
      const harness = createLeader();
      harness.core.propose(new Uint8Array(1), 'c');
      harness.drain();
      if (withRead) harness.core.requestRead(7, 'c');
      harness.drain();

      const immediate = heartbeatCommits(harness.acknowledge('c', 2));
      harness.propose();
      const next = heartbeatCommits(harness.acknowledge('c', 3));

      expect([immediate, next]).toEqual([['c 2'], []]);
    },
  );

  it('is sent immediately only to the follower with a waiting client', () => {
    const harness = createLeader();
    harness.core.propose(new Uint8Array(1), 'c');
    harness.drain();

    expect(
      [harness.acknowledge('b', 2), harness.acknowledge('c', 2)].map(heartbeatCommits),
    ).toEqual([[], ['c 2']]);
  });

  it('is sent immediately to a follower whose client awaits a read, up to the read index', () => {
    const harness = createLeader([1, 1, 1]);
    harness.propose();
    harness.propose();
    harness.acknowledge('b', 5);
    harness.core.requestRead(7, 'c');
    const onRead = heartbeatCommits(harness.drain());

    const later = [harness.acknowledge('c', 5), harness.acknowledge('c', 6)].map(heartbeatCommits);

    expect([onRead, later]).toEqual([
      ['b 5', 'c 4'],
      [['c 5'], []],
    ]);
  });
});

describe('a leader with a delayed commit index', () => {
  /** The commit index is 5, in term 2. Member c has not acknowledged entry 5. */
  function createLeaderWithDelayedCommit(): Harness {
    const harness = createLeader([1, 1, 1]);
    harness.propose();
    harness.acknowledge('b', 5);
    return harness;
  }

  it('confirms reads with a majority', () => {
    const harness = createLeaderWithDelayedCommit();
    harness.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = filterByKind(harness.drain(), 'heartbeat');

    harness.step(heartbeatReply('b', 2, readRound));

    expect(harness.reads).toEqual([{ id: 1, index: 5 }]);
  });

  it('probes a follower that is missing entries', () => {
    const probes = filterByKind(
      createLeaderWithDelayedCommit().step(heartbeatReply('c', 2, 0)),
      'append',
    );

    expect(probes).toMatchObject([{ to: 'c', prevIndex: 5, prevTerm: 2, entries: [] }]);
  });

  it('sends a snapshot in the current term to a follower that needs compacted entries', () => {
    const harness = createLeaderWithDelayedCommit();
    harness.core.compact({ index: 5, term: 2, voters: ['a', 'b', 'c'] }, 6);
    harness.proposeMembership('update', 'b');
    harness.step(heartbeatReply('c', 2, 0));

    const rejection = { accepted: false, index: 5, hintIndex: 0, hintTerm: 0 } as const;
    const sent = harness.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...rejection });

    expect(filterByKind(sent, 'snapshot')).toMatchObject([
      { to: 'c', term: 2, meta: { index: 5 } },
    ]);
  });

  it('rejects proposals after its own removal', () => {
    const harness = createLeaderWithDelayedCommit();
    harness.proposeMembership('remove', 'a');

    expect(harness.core.propose(new Uint8Array(1))).toMatchObject({ ok: false });
  });
});

describe('commit index without a delay', () => {
  it('is not repeated after a follower has received it with an append', () => {
    const harness = createStableLeader();
    harness.propose();
    harness.acknowledge('b', 2);
    harness.propose();

    const onTick = heartbeatCommits(harness.tick(1));
    const after = heartbeatCommits(harness.acknowledge('c', 2));

    expect([onTick, after]).toEqual([['b 2', 'c 1'], []]);
  });

  it('excludes a membership change that is not committed yet', () => {
    const harness = createStableLeader({ voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.proposeMembership('update', 'b');
    harness.acknowledge('b', 2);

    expect(heartbeatCommits(harness.tick(1))).toEqual(['b 1', 'c 1', 'd 1', 'e 1']);
  });
});

describe('an acknowledgment', () => {
  it.each([0, delayMs])(
    'produces no Ready if it is a duplicate (commit delay: %i ms)',
    (commitDelayMs) => {
      const harness = createStableLeader({ config: { commitDelayMs } });

      harness.core.step(appendAck('c', 1, 1));

      expect(harness.core.hasReady()).toBe(false);
    },
  );

  it('produces no Ready if a delayed commit index is already scheduled', () => {
    const harness = createLeader();
    harness.propose();
    harness.acknowledge('b', 2);

    harness.core.step(appendAck('c', 1, 2));

    expect(harness.core.hasReady()).toBe(false);
  });
});
