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

describe('a commit index that may wait', () => {
  it('travels with the next entries, and needs no message then', () => {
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

  it('gets a message of its own when nothing more is written', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.acknowledge('c', 2);

    expect(wake(bench, wakes(bench)[0])).toEqual(['b 2', 'c 2']);
  });

  it('is told to who holds the entry; who gets it later has a wait of its own', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);

    const first = wake(bench, wakes(bench)[0]);
    const atOnce = told(bench.acknowledge('c', 2));
    const second = wake(bench, wakes(bench)[1]);

    expect([first, atOnce, second]).toEqual([['b 2'], [], ['c 2']]);
  });

  it('that grows meanwhile puts nothing off', () => {
    const bench = leader();
    bench.propose();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.acknowledge('b', 3);

    expect(wakes(bench).length).toBe(1);
    expect(wake(bench, wakes(bench)[0])).toEqual(['b 3']);
  });

  it('has a wait of its own when the one before has travelled, and old wakes tell nothing', () => {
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

  it('is told at once to all when the membership changes', () => {
    const bench = leader();
    bench.proposeMembership('update', 'c');

    const atOnce = [bench.acknowledge('b', 2), bench.acknowledge('c', 2)].flatMap(told);
    bench.propose();
    const next = [bench.acknowledge('b', 3), bench.acknowledge('c', 3)].flatMap(told);

    expect([atOnce, next]).toEqual([['b 2', 'c 2'], []]);
  });

  it('waits as usual behind a change whose commit is not saved yet', () => {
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

  it.each([false, true])('is told at once to who waits for it, also behind a read: %s', (reads) => {
    const bench = leader();
    bench.core.propose(new Uint8Array(1), 'c');
    bench.settle();
    if (reads) bench.core.requestRead(7, 'c');
    bench.settle();

    const atOnce = told(bench.acknowledge('c', 2));
    bench.propose();
    const next = told(bench.acknowledge('c', 3));

    expect([atOnce, next]).toEqual([['c 2'], []]);
  });

  it('is told at once to who waits, though others wait for nothing', () => {
    const bench = leader();
    bench.core.propose(new Uint8Array(1), 'c');
    bench.settle();

    expect([bench.acknowledge('b', 2), bench.acknowledge('c', 2)].map(told)).toEqual([[], ['c 2']]);
  });

  it('is told at once to who reads as soon as it holds what was committed then, and no later one', () => {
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

describe('while a commit index waits', () => {
  /** The commit index is 5, in term 2. Member c has not acknowledged entry 5. */
  function waiting(): Bench {
    const bench = leader([1, 1, 1]);
    bench.propose();
    bench.acknowledge('b', 5);
    return bench;
  }

  it('a majority confirms reads', () => {
    const bench = waiting();
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('b', 2, readRound));

    expect(bench.reads).toEqual([{ id: 1, index: 5 }]);
  });

  it('a member that has lost entries is asked where it stands', () => {
    const asked = ofKind(waiting().step(heartbeatReply('c', 2, 0)), 'append');

    expect(asked).toMatchObject([{ to: 'c', prevIndex: 5, prevTerm: 2, entries: [] }]);
  });

  it('a member that lacks what is gone from the log gets a snapshot of this term', () => {
    const bench = waiting();
    bench.core.compact({ index: 5, term: 2, voters: ['a', 'b', 'c'] }, 6);
    bench.proposeMembership('update', 'b');
    bench.step(heartbeatReply('c', 2, 0));

    const hint = { accepted: false, index: 5, hintIndex: 0, hintTerm: 0 } as const;
    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...hint });

    expect(ofKind(sent, 'snapshot')).toMatchObject([{ to: 'c', term: 2, meta: { index: 5 } }]);
  });

  it('nothing follows the removal of the leader', () => {
    const bench = waiting();
    bench.proposeMembership('remove', 'a');

    expect(bench.core.propose(new Uint8Array(1))).toMatchObject({ ok: false });
  });
});

describe('a commit index that does not wait', () => {
  it('is not repeated to who gets it with entries, though a heartbeat came between', () => {
    const bench = settledLeader();
    bench.propose();
    bench.acknowledge('b', 2);
    bench.propose();

    const beat = told(bench.tick(1));
    const after = told(bench.acknowledge('c', 2));

    expect([beat, after]).toEqual([['b 2', 'c 1'], []]);
  });

  it('is never more than what is committed, also while a change is pending', () => {
    const bench = settledLeader({ voters: ['a', 'b', 'c', 'd', 'e'] });
    bench.proposeMembership('update', 'b');
    bench.acknowledge('b', 2);

    expect(told(bench.tick(1))).toEqual(['b 1', 'c 1', 'd 1', 'e 1']);
  });
});

describe('an acknowledgement needs no turn', () => {
  it.each([0, delayMs])('when it says nothing new, with a delay of %i ms', (commitDelayMs) => {
    const bench = settledLeader({ config: { commitDelayMs } });

    bench.core.step(accept('c', 1, 1));

    expect(bench.core.hasReady()).toBe(false);
  });

  it('when the wait for the next entries has begun', () => {
    const bench = leader();
    bench.propose();
    bench.acknowledge('b', 2);

    bench.core.step(accept('c', 1, 2));

    expect(bench.core.hasReady()).toBe(false);
  });
});
