// Tests the limits on messages in flight, uncommitted proposals and committed entries per Ready.
import { describe, expect, it } from 'vitest';
import {
  Harness,
  append,
  entry,
  voteReply,
  heartbeatReply,
  filterByKind,
  createStableLeader,
} from './support/harness.js';

describe('flow control', () => {
  const payload = new Uint8Array(100);

  it('limits the messages in flight to a follower', () => {
    const harness = createStableLeader({ config: { maxInflightMessages: 3, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) harness.core.propose(payload);

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');
    const afterAck = filterByKind(harness.acknowledge('b', 3), 'append').filter(
      ({ to }) => to === 'b',
    );

    expect(sent.map(({ entries }) => entries.map(({ index }) => index))).toEqual([[2], [3], [4]]);
    expect(afterAck.map(({ prevIndex }) => prevIndex)).toEqual([4, 5]);
  });

  it('limits the bytes in flight to a follower', () => {
    const harness = createStableLeader({ config: { maxInflightBytes: 250, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) harness.core.propose(payload);

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(sent.length).toBe(3);
  });

  it('limits the size of an append, but always sends at least one entry', () => {
    const harness = createStableLeader({ config: { maxAppendBytes: 250 } });
    for (let i = 0; i < 4; i += 1) harness.core.propose(payload);
    harness.core.propose(new Uint8Array(999));

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(sent.map(({ entries }) => entries.length)).toEqual([2, 2, 1]);
  });

  it('probes a follower again only after it replies to a heartbeat', () => {
    const harness = new Harness();
    harness.becomeLeader('b');
    harness.core.propose(payload);
    const countAppendsToC = () =>
      filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'c').length;
    countAppendsToC();
    harness.core.tick();
    const beforeReply = countAppendsToC();

    harness.core.step(heartbeatReply('c', 1, 0));

    expect([beforeReply, countAppendsToC()]).toEqual([0, 1]);
  });

  it('rejects proposals over the uncommitted bytes limit until some entries commit', () => {
    const harness = new Harness({ config: { maxUncommittedBytes: 300 } });
    harness.becomeLeader('b');
    const results = [1, 2, 3].map(() => harness.core.propose(payload).ok);
    harness.drain();

    harness.acknowledge('b', 3);

    expect(results).toEqual([true, true, false]);
    expect(harness.core.propose(payload).ok).toBe(true);
  });

  it('accepts an oversized proposal if nothing else is uncommitted', () => {
    const harness = createStableLeader({ config: { maxUncommittedBytes: 10 } });

    expect(harness.core.propose(payload).ok).toBe(true);
  });

  it('counts entries from an earlier leader as uncommitted', () => {
    const harness = new Harness({ term: 1, config: { maxUncommittedBytes: 300 } });
    harness.step({
      ...append('b', 1, [0, 0], []),
      entries: [entry(1, 1, payload), entry(2, 1, payload)],
    });
    harness.tick(20);
    harness.step(voteReply('b', harness.core.term));

    const result = harness.core.propose(payload);

    expect(result).toMatchObject({ ok: false, reason: 'too-much-uncommitted', leader: 'a' });
  });

  it('splits committed entries across Readys to respect maxCommittedBytes', () => {
    const harness = new Harness({ log: [1, 1, 1], commit: 3, config: { maxCommittedBytes: 33 } });

    const counts = [harness.takeReady(), harness.takeReady()].map(
      ({ committed }) => committed.length,
    );

    expect([counts, harness.core.hasReady()]).toEqual([[2, 1], false]);
  });
});
