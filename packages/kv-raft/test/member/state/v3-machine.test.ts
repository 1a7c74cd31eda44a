// Tests running a second state machine alongside the v2 one, with a `Counter` in place of the v3
// machine.
import { createHash } from 'node:crypto';
import type { Entry, NodeId } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../../src/member/state/applier.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { noopListener, takeSnapshot } from '../../support/applier-helpers.js';
import { Counter, addCommand, slowAddCommand } from '../../support/counter-machine.js';
import { memberEntry, setEntry } from '../../support/disk/entries.js';
import { startCluster, waitForPublishedNames } from '../../support/test-cluster.js';
import type { TestCluster, TestMember } from '../../support/test-cluster.js';

function addEntry(
  index: number,
  amount: number,
  { term = 1, sequence = index, command = addCommand } = {},
): Entry {
  const id = { session: 7, sequence, low: 1 };
  const data = encodeRequest(id, { kind: 'v3', ...command(amount) });
  return { index, term, kind: 'command', data, change: undefined };
}

describe('a second state machine', () => {
  it('receives each of its commands once, with the term of the entry', () => {
    const v3 = new Counter();
    const results: unknown[] = [];
    const onRequest = (_id: unknown, result: unknown): void => void results.push(result);
    const applier = new Applier({ ...noopListener, onRequest }, { v3 });

    applier.apply(addEntry(1, 5));
    applier.apply(setEntry(2, 'a', 'x'));
    applier.apply(addEntry(3, 5, { sequence: 1 }));
    applier.apply(addEntry(4, 2, { term: 3 }));

    expect(v3.content).toEqual({ total: 7, terms: [1, 3] });
    expect([results[0], results[2]]).toEqual([5, 7]);
  });

  it('gets its own snapshot section after the v2 section', () => {
    const applier = new Applier(noopListener, { v3: new Counter() });
    for (let i = 1; i <= 20; i += 1) applier.apply(setEntry(i, `key-${i}`, `value ${i}`));
    applier.apply(addEntry(21, 9));
    const v3 = new Counter();
    const restored = new Applier(noopListener, { v3 });

    restored.restore({ index: 21, term: 1, voters: [] }, takeSnapshot(applier));

    expect(v3.content).toEqual({ total: 9, terms: [1] });
    expect(restored.store.hash()).toBe(applier.store.hash());
  });

  it('does not change the snapshot format of release 697853d until it is used', () => {
    const v3 = new Counter();
    const applier = new Applier(noopListener, { v3 });
    applier.apply(memberEntry(1, 'a1'));
    for (let index = 2; index <= 60; index += 1) {
      const expiration = index % 5 === 0 ? 1e12 : undefined;
      applier.apply(setEntry(index, `key-${index % 9}`, `value ${index}`, { expiration }));
    }
    const hash = createHash('sha256');

    const chunks = takeSnapshot(applier);

    for (const chunk of chunks) hash.update(`${chunk.length}:`).update(chunk);
    const releasedHash = '127b5e68144bfc440d24f047643fe862f92f941de89e7ede6c0f5305038a2a19';
    expect(hash.digest('hex')).toBe(releasedHash);
    applier.apply(addEntry(61, 1));
    applier.restore({ index: 60, term: 1, voters: [] }, chunks);
    expect(v3.content.total).toBe(0);
  });

  it('shows the effect of a long-running command only after its last step', () => {
    const v3 = new Counter();
    const results: unknown[] = [];
    const onRequest = (_id: unknown, result: unknown): void => void results.push(result);
    const applier = new Applier({ ...noopListener, onRequest }, { v3 });
    const observe = (): unknown => [
      applier.isBusy,
      applier.appliedIndex,
      v3.content.total,
      results,
    ];
    applier.apply(addEntry(1, 1));

    applier.apply(addEntry(2, 2, { command: slowAddCommand }));
    applier.continue();
    expect(observe()).toEqual([true, 1, 1, [1]]);
    expect(() => applier.apply(addEntry(3, 1))).toThrow('entry 3 cannot follow 1');
    applier.continue();
    expect(observe()).toEqual([false, 2, 3, [1, 3]]);

    applier.apply(addEntry(3, 2, { command: slowAddCommand }));
    applier.restore({ index: 2, term: 1, voters: [] }, takeSnapshot(applier));
    applier.continue();
    expect(observe()).toEqual([false, 2, 3, [1, 3]]);
  });

  it('makes a v2-only member fail on its data, with an error that explains the fix', () => {
    const applier = new Applier(noopListener, { v3: new Counter() });
    applier.apply(addEntry(1, 1));
    const v2Applier = new Applier(noopListener);

    expect(() =>
      v2Applier.restore({ index: 1, term: 1, voters: [] }, takeSnapshot(applier)),
    ).toThrow('the snapshot contains v3 data: start a version that serves that API');
    expect(() => new Applier(noopListener).apply(addEntry(1, 1))).toThrow(
      'entry 1 contains v3 data: start a version that serves that API',
    );
  });
});

describe('a cluster with a second state machine', () => {
  function startCounterCluster(options = {}): {
    cluster: TestCluster;
    counters: Map<NodeId, Counter>;
  } {
    const counters = new Map<NodeId, Counter>();
    const makeV3 = (id: NodeId): Counter => {
      const counter = new Counter();
      counters.set(id, counter);
      return counter;
    };
    return { cluster: startCluster(['a1', 'b2', 'c3'], { makeV3, ...options }), counters };
  }

  const write = (member: TestMember, amount = 1): Promise<unknown> =>
    member.server.backend.writeV3(addCommand(amount));

  it('applies each command only once if it is resent after the leader dies', async () => {
    const { cluster, counters } = startCounterCluster();
    const leader = await cluster.leader();
    await waitForPublishedNames(cluster, leader);
    const [followerA, followerB] = await cluster.followers();
    expect(await cluster.waitFor(write(followerA, 3))).toEqual({ ok: true, answer: 3 });
    // Keep `followerA` from learning that its commands were committed, so that it resends them to
    // the next leader.
    cluster.network.shouldDrop = (message, from, to) =>
      from === leader.id && to === followerA.id && message.kind === 'append';
    const pendingWrites = [write(followerA), write(followerA), write(followerB)];
    await cluster.until('the second follower has applied the commands', () =>
      counters.get(followerB.id)?.content.total === 6 ? true : undefined,
    );

    await cluster.kill(leader.id);
    const results = await cluster.waitFor(Promise.all(pendingWrites));

    expect(results).toEqual(
      Array.from(pendingWrites, () => expect.objectContaining({ ok: true }) as unknown),
    );
    await cluster.waitFor(followerA.server.backend.readBarrier());
    expect(counters.get(followerA.id)?.content.total).toBe(6);
  });

  it('keeps its leader while a long-running command is applied', async () => {
    const { cluster, counters } = startCounterCluster();
    const leader = await cluster.leader();
    const { backend } = leader.server;
    const { term, commitIndex } = backend.raft;

    const writes = [backend.writeV3(slowAddCommand(200)), write(leader)];
    await cluster.until('both commands are committed', () =>
      backend.raft.commitIndex >= commitIndex + 2 ? true : undefined,
    );
    const read = backend.readBarrier().then(() => counters.get(leader.id)?.content.total);
    const results = await cluster.waitFor(Promise.all([...writes, read]));

    expect(results).toEqual([{ ok: true, answer: 200 }, { ok: true, answer: 201 }, 201]);
    expect(backend.raft.term).toBe(term);
  });

  it('restores the v3 state from a snapshot, on a lagging follower and after a restart', async () => {
    const { cluster, counters } = startCounterCluster({ snapshotCount: 20, keptEntries: 5 });
    const leader = await cluster.leader();
    await waitForPublishedNames(cluster, leader);
    const [laggingMember] = await cluster.followers();
    const storage = await cluster.kill(laggingMember.id);
    for (let i = 0; i < 50; i += 1) await cluster.waitFor(write(leader));
    await cluster.until('a snapshot', () => leader.storage.committedSnapshots[1]);

    const restartedFollower = cluster.start(laggingMember.id, storage);
    await cluster.waitFor(restartedFollower.server.backend.readBarrier());
    expect(storage.savedBatches.some(({ installed }) => installed !== undefined)).toBe(true);
    expect(counters.get(laggingMember.id)?.content.total).toBe(50);

    const restartedLeader = cluster.start(leader.id, await cluster.kill(leader.id));
    await cluster.waitFor(restartedLeader.server.backend.readBarrier());
    expect(counters.get(leader.id)?.content.total).toBe(50);
    expect(await cluster.waitFor(write(restartedLeader))).toEqual({ ok: true, answer: 51 });
  });
});
