// Tests how followers learn the commit index: from the next append, or from a heartbeat after a delay.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { accept, heartbeatReply, ofKind, settledLeader } from './support/bench.js';
import type { Bench } from './support/bench.js';

const delayMs = 7;

/** Creates a leader whose followers know that its first entry, the one after `log`, is committed. */
function leader(log: readonly number[] = []): Bench {
  const bench = settledLeader({ log, config: { commitDelayMs: delayMs } });
  bench.core.wake(wakes(bench).at(-1)!);
  bench.settle();
  bench.readys.length = 0;
  return bench;
}

/** Returns the tokens of all requested wake-ups. */
function wakes(bench: Bench): readonly number[] {
  return bench.readys.flatMap(({ wake }) => wake?.token ?? []);
}

/** Formats each heartbeat as its recipient and commit index. */
function told(sent: readonly Message[]): readonly string[] {
  return ofKind(sent, 'heartbeat').map(({ to, commit }) => `${to} ${commit}`);
}

function wake(bench: Bench, token: number | undefined): readonly string[] {
  bench.core.wake(token!);
  return told(bench.settle());
}

describe('delayed commit index', () => {
  it('is sent with the next append, without a message of its own', () => {
    const bench = leader();
    bench.propose();

    const atOnce = bench.acknowledge('b', 2);
    const asked = bench.readys.find((ready) => ready.wake !== undefined)?.wake;
    const next = ofKind(bench.propose(), 'append');
    bench.core.wake(asked!.token);
    const woken = bench.settle();

    expect(atOnce).toEqual([]);
    expect(asked).toMatchObject({ afterMs: delayMs });
    expect(next.map(({ to, commit }) => `${to} ${commit}`)).toEqual(['b 2', 'c 2']);
    expect(woken).toEqual([]);
  });

  it('is sent in a heartbeat if no append follows', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.acknowledge('c', 2);

    expect(wake(bench, wakes(bench)[0])).toEqual(['b 2', 'c 2']);
  });

  it('is sent to followers that have the entry, and after a new delay to those that get it later', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);

    const first = wake(bench, wakes(bench)[0]);
    const atOnce = told(bench.acknowledge('c', 2));
    const second = wake(bench, wakes(bench)[1]);

    expect([first, atOnce, second]).toEqual([['b 2'], [], ['c 2']]);
  });

  it('keeps its original deadline when more entries commit', () => {
    const bench = leader();
    bench.propose();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.acknowledge('b', 3);

    expect(wakes(bench).length).toBe(1);
    expect(wake(bench, wakes(bench)[0])).toEqual(['b 3']);
  });

  it('waits again if an append carried the previous index, and ignores stale wake-ups', () => {
    const bench = leader();
    bench.propose();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.propose();
    bench.acknowledge('b', 3);

    const first = wake(bench, wakes(bench)[0]);
    const again = wake(bench, wakes(bench)[0]);
    const second = wake(bench, wakes(bench)[1]);
    bench.core.wake(wakes(bench)[1]!);

    expect([first, again, second]).toEqual([[], [], ['b 3']]);
    expect([wakes(bench).length, bench.core.hasReady()]).toEqual([2, false]);
  });

  it('is sent to all followers immediately for a membership change', () => {
    const bench = leader();
    bench.proposeMembership('update', 'c');

    const atOnce = [bench.acknowledge('b', 2), bench.acknowledge('c', 2)].flatMap(told);
    bench.propose();
    const next = [bench.acknowledge('b', 3), bench.acknowledge('c', 3)].flatMap(told);

    expect([atOnce, next]).toEqual([['b 2', 'c 2'], []]);
  });

  it('is delayed as usual after a membership change whose commit is not saved yet', () => {
    const bench = leader();
    bench.proposeMembership('update', 'c');
    bench.propose();
    const change = bench.stepUnsaved(accept('b', 1, 2));
    const { number, wake: asked } = bench.stepUnsaved(accept('b', 1, 3));

    expect(told(change.messages)).toEqual(['b 2']);
    expect(asked?.afterMs).toBe(delayMs);
    bench.core.saved(number);
    expect(wake(bench, asked?.token)).toEqual(['b 3']);
  });

  it.each([false, true])(
    'is sent immediately to a follower with a waiting proposal (followed by a read: %s)',
    (reads) => {
      const bench = leader();
      bench.core.propose(new Uint8Array(1), 'c');
      bench.settle();
      if (reads) bench.core.requestRead(7, 'c');
      bench.settle();

      const atOnce = told(bench.acknowledge('c', 2));
      bench.propose();
      const next = told(bench.acknowledge('c', 3));

      expect([atOnce, next]).toEqual([['c 2'], []]);
    },
  );

  it('is sent immediately only to the follower with a waiting client', () => {
    const bench = leader();
    bench.core.propose(new Uint8Array(1), 'c');
    bench.settle();

    expect([bench.acknowledge('b', 2), bench.acknowledge('c', 2)].map(told)).toEqual([[], ['c 2']]);
  });

  it('is sent to a follower with a waiting read once it has the read index, but not for later entries', () => {
    const bench = leader([1, 1, 1]);
    bench.propose();
    bench.propose();
    bench.acknowledge('b', 5);
    bench.core.requestRead(7, 'c');
    const asked = told(bench.settle());

    const later = [bench.acknowledge('c', 5), bench.acknowledge('c', 6)].map(told);

    expect([asked, later]).toEqual([
      ['b 5', 'c 4'],
      [['c 5'], []],
    ]);
  });
});

describe('a leader with a delayed commit index', () => {
  /** The commit index is 5, in term 2. Member c has not acknowledged entry 5. */
  function waiting(): Bench {
    const bench = leader([1, 1, 1]);
    bench.propose();
    bench.acknowledge('b', 5);
    return bench;
  }

  it('confirms reads with a majority', () => {
    const bench = waiting();
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('b', 2, readRound));

    expect(bench.reads).toEqual([{ id: 1, index: 5 }]);
  });

  it('probes a follower that is missing entries', () => {
    const asked = ofKind(waiting().step(heartbeatReply('c', 2, 0)), 'append');

    expect(asked).toMatchObject([{ to: 'c', prevIndex: 5, prevTerm: 2, entries: [] }]);
  });

  it('sends a snapshot in the current term to a follower that needs compacted entries', () => {
    const bench = waiting();
    bench.core.compact({ index: 5, term: 2, voters: ['a', 'b', 'c'] }, 6);
    bench.proposeMembership('update', 'b');
    bench.step(heartbeatReply('c', 2, 0));

    const hint = { accepted: false, index: 5, hintIndex: 0, hintTerm: 0 } as const;
    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...hint });

    expect(ofKind(sent, 'snapshot')).toMatchObject([{ to: 'c', term: 2, meta: { index: 5 } }]);
  });

  it('rejects proposals after its own removal', () => {
    const bench = waiting();
    bench.proposeMembership('remove', 'a');

    expect(bench.core.propose(new Uint8Array(1))).toMatchObject({ ok: false });
  });
});

describe('commit index without a delay', () => {
  it('is not sent again to a follower that got it with an append, even after a heartbeat', () => {
    const bench = settledLeader();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.propose();

    const beat = told(bench.tick(1));
    const after = told(bench.acknowledge('c', 2));

    expect([beat, after]).toEqual([['b 2', 'c 1'], []]);
  });

  it('is not overstated in heartbeats while a membership change is pending', () => {
    const bench = settledLeader({ voters: ['a', 'b', 'c', 'd', 'e'] });
    bench.proposeMembership('update', 'b');
    bench.acknowledge('b', 2);

    expect(told(bench.tick(1))).toEqual(['b 1', 'c 1', 'd 1', 'e 1']);
  });
});

describe('acknowledgments', () => {
  it.each([0, delayMs])(
    'produces no Ready for a duplicate acknowledgment, with a commit delay of %i ms',
    (commitDelayMs) => {
      const bench = settledLeader({ config: { commitDelayMs } });

      bench.core.step(accept('c', 1, 1));

      expect(bench.core.hasReady()).toBe(false);
    },
  );

  it('produces no Ready if the commit delay has already started', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);

    bench.core.step(accept('c', 1, 2));

    expect(bench.core.hasReady()).toBe(false);
  });
});
