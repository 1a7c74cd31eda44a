// Tests complete members on a manual clock: when writes are acknowledged, leader loss, slow disks,
// reads, snapshots and shutdown.
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Message } from '@corral/raft';
import { Applier } from '../../src/member/state/applier.js';
import { NoSpaceError } from '../../src/disk/errors.js';
import type { HostMessage } from '../../src/peer/transport.js';
import { MemberMetrics } from '../../src/member/common/member-metrics.js';
import { stallTimeoutMs } from '../../src/member/raft/save-watchdog.js';
import { noopListener, takeSnapshot } from '../support/applier-helpers.js';
import { makeHardState, identity, setEntry } from '../support/disk/entries.js';
import { MemoryStorage } from '../support/disk/memory-storage.js';
import {
  TestCluster,
  startCluster,
  waitForPublishedNames,
  tickMs,
  runEventLoop,
} from '../support/test-cluster.js';
import type { TestMember } from '../support/test-cluster.js';

function leaderOf(member: TestMember): string | undefined {
  return member.server.backend.raft.leaderId;
}

/** Whether `promise` has resolved after the event loop has run. */
async function isResolved(promise: Promise<unknown>): Promise<boolean> {
  let done = false;
  void promise.then(() => (done = true));
  await runEventLoop();
  return done;
}

describe('writes', () => {
  it('acknowledges a write only once a majority has it on disk', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [first, second] = await cluster.followers();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    for (const member of [leader, first, second]) member.storage.hold();

    const pendingWrite = cluster.write(leader, 'key');
    await runEventLoop();
    expect(await isResolved(pendingWrite), 'saved by no member').toBe(false);
    leader.storage.release();
    expect(await isResolved(pendingWrite), 'saved by the leader only').toBe(false);
    first.storage.release();
    await runEventLoop();

    expect(await isResolved(pendingWrite), 'saved by two of three members').toBe(true);
    expect(await pendingWrite).toMatchObject({ ok: true });
    second.storage.release();
  });

  it('commits a write while the leader’s disk is blocked if both followers save it', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    leader.storage.hold();

    const pendingWrite = cluster.write(leader, 'key');
    await runEventLoop();
    const [follower] = await cluster.followers();

    expect(cluster.localValue(follower, 'key'), 'two followers are a majority').toBe('x');
    expect(
      await isResolved(pendingWrite),
      'the leader responds only after applying the write locally',
    ).toBe(false);
    const followerWrite = cluster.write(follower, 'next');
    expect(await cluster.waitFor(followerWrite), 'through a follower').toMatchObject({ ok: true });
    leader.storage.release();
    expect(await cluster.waitFor(pendingWrite)).toMatchObject({ ok: true });
  });

  it('keeps an acknowledged write when the leader dies right afterward', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'key', 'kept'));

    await cluster.kill(leader.id);
    const newLeader = await cluster.leader();
    await cluster.waitFor(newLeader.server.backend.readBarrier());

    expect(cluster.localValue(newLeader, 'key')).toBe('kept');
  });

  it('saves all writes of one event-loop iteration in one batch', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    const savedBefore = leader.storage.savedBatches.length;

    const writes = Array.from({ length: 50 }, (_, i) => cluster.write(leader, `key-${i}`));
    await cluster.waitFor(Promise.all(writes));

    const batches = leader.storage.savedBatches
      .slice(savedBefore)
      .filter(({ runs }) => runs.length > 0);
    expect(batches).toHaveLength(1);
    expect(batches[0]?.runs.flat()).toHaveLength(50);
  });

  it('accepts a write on a follower', async () => {
    const cluster = startCluster();
    const [follower] = await cluster.followers();

    const outcome = await cluster.waitFor(cluster.write(follower, 'key', 'through a follower'));

    expect(outcome).toMatchObject({ ok: true });
    expect(cluster.localValue(follower, 'key')).toBe('through a follower');
  });

  it('applies a write only once if it was forwarded twice', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    const command = {
      kind: 'create',
      path: '/1/queue',
      value: 'job',
      dir: false,
      expiration: undefined,
      refresh: false,
      unique: true,
    } as const;
    // The leader appends the command, but the follower does not find out, and resends it.
    cluster.network.shouldDrop = (message, _from, to) =>
      message.kind === 'append' && to === follower.id;
    const pendingWrite = follower.server.backend.write(command);
    await runEventLoop();
    cluster.network.shouldDrop = () => false;
    follower.server.onPeerDown(leader.id, 'lost');
    follower.server.onPeerUp(leader.id);

    expect(await cluster.waitFor(pendingWrite)).toMatchObject({ ok: true });
    await cluster.waitFor(cluster.write(leader, 'later'));
    const { raft, store } = leader.server.backend;
    const queue = store.get('/1/queue', { recursive: true, sorted: true });
    expect(queue.ok && queue.event.node.nodes).toHaveLength(1);
    expect(raft.appliedIndex).toBeGreaterThan(0);
  });

  it('fails a write if no leader is elected before the timeout', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const followers = await cluster.followers();
    for (const { id } of followers) await cluster.kill(id);
    await cluster.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    const startTime = cluster.clock.now();

    const outcome = await cluster.waitFor(cluster.write(leader, 'key'));

    expect(outcome).toEqual({ ok: false, failure: 'E_RAFT_NO_LEADER' });
    expect(cluster.clock.now() - startTime).toBeGreaterThanOrEqual(6_900);
    expect(cluster.clock.now() - startTime).toBeLessThan(7_500);
  });

  it('completes a waiting write once a leader is elected', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [survivor] = await cluster.followers();
    await cluster.kill(leader.id);

    const outcome = await cluster.waitFor(cluster.write(survivor, 'key', 'held'));

    expect(outcome).toMatchObject({ ok: true });
    expect(cluster.localValue(survivor, 'key')).toBe('held');
  });

  it('fails a write if a majority cannot save it', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    for (const member of cluster.members.values()) {
      if (member !== leader) member.storage.hold();
    }

    const outcome = await cluster.waitFor(cluster.write(leader, 'key'));

    expect(outcome).toMatchObject({ ok: false });
    expect(cluster.localValue(leader, 'key')).toBeUndefined();
  });

  it('rejects writes with E_DISK_FULL until there is free space again', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'before', 'kept'));

    leader.storage.reportSpace('full');
    const whileFull = await cluster.waitFor(cluster.write(leader, 'key'));
    const read = await cluster.waitFor(leader.server.backend.readBarrier());
    leader.storage.reportSpace('ok');
    const afterSpaceFreed = await cluster.waitFor(cluster.write(leader, 'key'));

    expect(whileFull).toEqual({ ok: false, failure: 'E_DISK_FULL' });
    expect(read).toEqual({ ok: true });
    expect(cluster.localValue(leader, 'before')).toBe('kept');
    expect(afterSpaceFreed).toMatchObject({ ok: true });
  });
});

describe('a new cluster', () => {
  it('elects a leader within one tick if the lowest-ID member becomes unreachable', async () => {
    const cluster = startCluster();
    cluster.network.shouldDrop = (_message, from) => from === 'a1';
    await runEventLoop();
    cluster.network.isolate('a1');
    await runEventLoop();

    await cluster.clock.advance(tickMs);
    await runEventLoop();

    expect(leaderOf(cluster.member('c3'))).toBe('b2');
  });

  it('elects its only member immediately, both at first start and after a restart', async () => {
    const cluster = startCluster(['a1']);
    await runEventLoop();
    expect(leaderOf(cluster.member('a1'))).toBe('a1');

    const restarted = cluster.start('a1', await cluster.kill('a1'));
    await runEventLoop();

    expect(leaderOf(restarted)).toBe('a1');
  });
});

it('elects a new leader within one tick when the leader’s process exits', async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const [first, second] = await cluster.followers();

  cluster.network.isolate(leader.id, true, 'refused');
  await runEventLoop();
  await cluster.clock.advance(tickMs - 1);
  await runEventLoop();

  expect([first.id, second.id]).toContain(leaderOf(first));
});

it('reports a peer link as connected, and as silent once it stalls', async () => {
  const metrics = new MemberMetrics();
  const cluster = startCluster(undefined, { metrics });
  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  for (let i = 0; i < 5; i += 1) await cluster.clock.advance(tickMs);
  const { backend } = follower.server;

  const linkBeforeStall = backend.linkTo(leader.id);
  cluster.network.stall([leader.id]);

  expect([typeof linkBeforeStall, backend.linkTo(leader.id)]).toEqual(['number', 'silent']);
  expect(metrics.heartbeatsLate.render().at(-1)).toMatch(/ 0$/);
  expect(backend.counters().get('etcd_server_snapshot_apply_in_progress_total')).toBe(0);
  cluster.network.stall([]);
});

describe('a full disk', () => {
  it('makes a leader step down even if the disk filled up before its election', async () => {
    const cluster = startCluster();
    const first = await cluster.leader();
    for (const { storage } of await cluster.followers()) storage.reportSpace('full');
    const storage = await cluster.kill(first.id);
    const fullLeader = await cluster.leader();
    const restarted = cluster.start(first.id, storage);
    expect(await cluster.leader(), 'stays leader while its saves complete').toBe(fullLeader);
    fullLeader.storage.hold();

    const outcome = await cluster.waitFor(cluster.write(restarted, 'key'));

    expect(outcome).toMatchObject({ ok: true });
    await cluster.until('another leader', () =>
      leaderOf(restarted) === fullLeader.id ? undefined : leaderOf(restarted),
    );
    fullLeader.storage.release();
  });

  it('makes the leader transfer leadership to the most up-to-date peer', async () => {
    const cluster = startCluster(undefined, { failover: 'etcd' });
    const leader = await cluster.leader();
    const [stalled, follower] = await cluster.followers();
    const storage = await cluster.kill(follower.id);
    await cluster.clock.advance(tickMs);
    const restarted = cluster.start(follower.id, storage);
    await cluster.waitFor(restarted.server.backend.readBarrier());
    cluster.network.stall([stalled.id]);
    await cluster.waitFor(cluster.write(leader, 'key'));

    leader.storage.reportSpace('full');
    await runEventLoop();

    expect(leaderOf(restarted)).toBe(restarted.id);
    cluster.network.stall([]);
  });
});

describe('the reported disk problem', () => {
  it('is "full" until there is space again', async () => {
    const { server, storage } = await startCluster(['a1']).leader();

    storage.reportSpace('full');
    expect(server.diskProblem).toBe('full');
    storage.reportSpace('ok');
    expect(server.diskProblem).toBeUndefined();
  });

  it('is "stalled" only while a save has been pending for seconds', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    const problemAfter = async (ms: number) => {
      for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += tickMs) {
        await cluster.clock.advance(tickMs);
        await runEventLoop();
      }
      return leader.server.diskProblem;
    };

    expect(await problemAfter(2 * stallTimeoutMs), 'while idle').toBeUndefined();
    leader.storage.hold();
    void cluster.write(leader, 'key');
    expect(await problemAfter(stallTimeoutMs / 2), 'while merely slow').toBeUndefined();
    expect(await problemAfter(stallTimeoutMs)).toBe('stalled');
    leader.storage.release();
    expect(await problemAfter(tickMs)).toBeUndefined();
  });
});

describe('a disk failure', () => {
  it('stops the member and fails its requests, while the other members continue', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'before', 'kept'));
    leader.storage.hold();
    const pendingWrite = cluster.write(leader, 'pending');
    await runEventLoop();

    leader.storage.fail();
    await runEventLoop();

    expect(leader.fatalErrors).toHaveLength(1);
    expect(leader.fatalErrors[0]).toMatchObject({ code: 'E_STORAGE_FAILED' });
    const stopped = { ok: false, failure: 'E_RAFT_STOPPED' };
    expect(await cluster.waitFor(pendingWrite)).toEqual(stopped);
    expect(await cluster.waitFor(cluster.write(leader, 'late'))).toEqual(stopped);
    expect(await cluster.waitFor(leader.server.backend.readBarrier())).toEqual(stopped);
    await cluster.kill(leader.id);
    const newLeader = await cluster.leader();
    expect(await cluster.waitFor(cluster.write(newLeader, 'after'))).toMatchObject({ ok: true });
    expect(cluster.localValue(newLeader, 'before')).toBe('kept');
  });
});

describe('a linearizable read', () => {
  it('on a follower sees every write that was acknowledged before the read started', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    await cluster.waitFor(cluster.write(leader, 'key', 'first'));
    cluster.network.shouldDrop = (message, _from, to) =>
      message.kind === 'append' && to === follower.id;
    await cluster.waitFor(cluster.write(leader, 'key', 'second'));
    expect(cluster.localValue(follower, 'key')).toBe('first');

    const read = follower.server.backend.readBarrier();
    expect(await isResolved(read), 'before it has caught up').toBe(false);
    cluster.network.shouldDrop = () => false;

    expect(await cluster.waitFor(read)).toEqual({ ok: true });
    expect(cluster.localValue(follower, 'key')).toBe('second');
  });

  it('fails on a partitioned leader', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'key', 'old'));
    cluster.network.isolate(leader.id);

    const read = leader.server.backend.readBarrier();
    const newLeader = await cluster.leader([leader.id]);
    await cluster.waitFor(cluster.write(newLeader, 'key', 'new'));

    expect(await cluster.waitFor(read)).toEqual({ ok: false, failure: 'E_RAFT_NO_LEADER' });
  });

  it("ignores a ReadIndex response that was meant for the member's previous process", async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    let staleResponse: HostMessage | undefined;
    cluster.network.shouldDrop = (message, _from, to) => {
      if (message.kind !== 'readIndexAnswer' || to !== follower.id) return false;
      staleResponse ??= message;
      return true;
    };
    void follower.server.backend.readBarrier();
    const response = await cluster.until('a ReadIndex response', () => staleResponse);
    const storage = await cluster.kill(follower.id);
    await cluster.waitFor(cluster.write(leader, 'key', 'new'));

    cluster.network.shouldDrop = (message, _from, to) =>
      to === follower.id && (message.kind === 'append' || message.kind === 'readIndexAnswer');
    const restarted = cluster.start(follower.id, storage);
    await cluster.until('a leader', () => restarted.server.backend.raft.leaderId);
    const read = restarted.server.backend.readBarrier();
    await runEventLoop();
    restarted.server.onHostMessage(leader.id, response);

    expect(await isResolved(read)).toBe(false);
    cluster.network.shouldDrop = () => false;
    expect(await cluster.waitFor(read)).toEqual({ ok: true });
    expect(cluster.localValue(restarted, 'key')).toBe('new');
  });

  it('does not append to the log', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'key'));
    const commitBefore = leader.server.backend.raft.commitIndex;

    await cluster.waitFor(leader.server.backend.readBarrier());

    expect(leader.server.backend.raft.commitIndex).toBe(commitBefore);
  });

  it('appends a log entry if quorumRead is "log"', async () => {
    const cluster = startCluster(['a1'], { quorumRead: 'log' });
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'key'));
    const commitBefore = leader.server.backend.raft.commitIndex;

    await cluster.waitFor(leader.server.backend.readBarrier());

    expect(leader.server.backend.raft.commitIndex).toBe(commitBefore + 1);
  });
});

describe('snapshots', () => {
  it('are taken after snapshotCount entries, and used on restart', async () => {
    const cluster = startCluster(['a1'], { snapshotCount: 20 });
    const leader = await cluster.leader();
    for (let i = 0; i < 50; i += 1)
      await cluster.waitFor(cluster.write(leader, 'key', `value ${i}`));
    await cluster.until('two snapshots', () => leader.storage.committedSnapshots[1]);
    const { index = 0 } = leader.storage.committedSnapshots[0] ?? {};
    expect(index).toBeGreaterThan(20);
    expect(index).toBeLessThan(30);

    const storage = await cluster.kill('a1');
    const restarted = cluster.start('a1', storage);

    expect(storage.recover().snapshot?.meta.index).toBeGreaterThan(40);
    await cluster.waitFor(restarted.server.backend.readBarrier());
    expect(cluster.localValue(restarted, 'key')).toBe('value 49');
  });

  it('contain the state at their index, even if more entries are applied while saving', async () => {
    const cluster = startCluster(['a1'], { snapshotCount: 20 });
    const { storage, server } = await cluster.leader();
    let resume: (() => void) | undefined;
    let stateHash = '';
    storage.beforeSnapshot = () => {
      stateHash = server.backend.store.hash();
      return new Promise((resolve) => (resume = resolve));
    };
    for (let i = 0; i < 30; i += 1) {
      await cluster.waitFor(cluster.write(cluster.member('a1'), 'key', `value ${i}`));
    }
    resume?.();
    const meta = await cluster.until('a snapshot', () => storage.committedSnapshots[0]);

    const restored = new Applier(noopListener);
    restored.restore(meta, storage.recover().snapshot?.chunks ?? []);

    expect(restored.store.hash()).toBe(stateHash);
  });

  it('are triggered by the total size of large entries, which are then compacted', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    const value = 'x'.repeat(1024 * 1024);
    for (let i = 0; i < 70; i += 1) await cluster.waitFor(cluster.write(leader, 'key', value));

    const meta = await cluster.until('a snapshot', () => leader.storage.committedSnapshots[0]);

    const entries = leader.server.backend.counters().get('corral_raft_log_entries') ?? 0;
    expect(meta.index).toBeLessThan(80);
    expect(entries - (leader.server.backend.raft.commitIndex - meta.index)).toBe(31);
  });

  it('are sent to a lagging member whose missing entries have been compacted', async () => {
    const cluster = startCluster(['a1', 'b2', 'c3'], { snapshotCount: 5_100 });
    const leader = await cluster.leader();
    const [laggingMember] = await cluster.followers();
    const storage = await cluster.kill(laggingMember.id);
    for (let batch = 0; batch < 12; batch += 1) {
      const writes = Array.from({ length: 1_000 }, (_, i) =>
        cluster.write(leader, `key-${i}`, `value ${batch}`),
      );
      await cluster.waitFor(Promise.all(writes));
    }
    await cluster.until('a snapshot', () => leader.storage.committedSnapshots[1]);

    const restarted = cluster.start(laggingMember.id, storage);
    await cluster.waitFor(restarted.server.backend.readBarrier());

    expect(storage.savedBatches.filter(({ installed }) => installed !== undefined)).toHaveLength(1);
    expect(cluster.localValue(restarted, 'key-999')).toBe('value 11');
    expect(await cluster.waitFor(cluster.write(restarted, 'after'))).toMatchObject({ ok: true });
  });

  it('neither skip nor repeat entries if a second snapshot arrives during a restore', async () => {
    const cluster = new TestCluster([]);
    const storage = new MemoryStorage(identity, [], makeHardState(0));
    const member = cluster.start('a1', storage);
    onTestFinished(() => cluster.close());
    const source = new Applier(noopListener);
    let index = 0;
    const createSnapshotMessage = async (
      lastIndex: number,
    ): Promise<Message & { kind: 'snapshot' }> => {
      while (index < lastIndex) {
        index += 1;
        source.apply(setEntry(index, 'key', `value ${index}`));
      }
      const meta = { index, term: 1, voters: ['a1', 'b2'] };
      const writer = await storage.createSnapshot(meta);
      for (const chunk of takeSnapshot(source)) await writer.write(chunk);
      await writer.finish();
      return { kind: 'snapshot', from: 'b2', to: 'a1', term: 5, meta };
    };
    let resume: () => void = () => undefined;
    storage.beforeRead = (meta) =>
      meta.index === 10 ? new Promise((resolve) => (resume = resolve)) : Promise.resolve();

    const appendAfter = (prevIndex: number): void => {
      const commit = prevIndex + 1;
      const entries = [{ ...setEntry(commit, 'key', `value ${commit}`), term: 5 }];
      const header = { from: 'b2', to: 'a1', term: 5, prevIndex, prevTerm: 1 };
      member.server.onMessage({ kind: 'append', ...header, entries, commit });
    };

    member.server.onSnapshot('b2', await createSnapshotMessage(10));
    await runEventLoop();
    // This entry is committed, but waits for the first snapshot. The second snapshot then covers it.
    appendAfter(10);
    await runEventLoop();
    member.server.onSnapshot('b2', await createSnapshotMessage(20));
    appendAfter(20);
    await runEventLoop();
    resume();
    await runEventLoop();

    expect(member.fatalErrors).toEqual([]);
    expect(member.server.backend.raft.appliedIndex).toBe(21);
    expect(cluster.localValue(member, 'key')).toBe('value 21');
  });

  it('are skipped while the disk is full, without stopping the member', async () => {
    const cluster = startCluster(['a1'], { snapshotCount: 20 });
    const leader = await cluster.leader();
    let attempts = 0;
    leader.storage.beforeSnapshot = () => {
      attempts += 1;
      throw new NoSpaceError('E_NO_SPACE', 'no space left for a snapshot');
    };
    for (let i = 0; i < 70; i += 1)
      await cluster.waitFor(cluster.write(leader, 'key', `value ${i}`));

    expect(leader.fatalErrors).toEqual([]);
    expect(attempts).toBe(3);
    leader.storage.beforeSnapshot = () => undefined;
    for (let i = 0; i < 25; i += 1) await cluster.waitFor(cluster.write(leader, 'key'));
    await cluster.until('a snapshot', () => leader.storage.committedSnapshots[0]);
  });

  it('stop the member if they fail with an I/O error', async () => {
    const cluster = startCluster(['a1'], { snapshotCount: 20 });
    const leader = await cluster.leader();
    leader.storage.beforeSnapshot = () => {
      throw new Error('EIO: i/o error, open');
    };

    for (let i = 0; i < 25; i += 1) void cluster.write(leader, 'key');
    await cluster.until('a fatal error', () => leader.fatalErrors[0]);

    expect(leader.fatalErrors.map(String)).toEqual(['Error: EIO: i/o error, open']);
  });
});

describe('shutdown', () => {
  it('transfers leadership to another member before stopping', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'key'));

    await cluster.waitFor(leader.server.handOver(1_000));

    const newLeaderId = leader.server.backend.raft.leaderId;
    expect(newLeaderId).not.toBe(leader.id);
    expect(newLeaderId).toBeDefined();
  });

  it('does not wait for a successor in a single-member cluster', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    const startTime = cluster.clock.now();

    await leader.server.handOver(1_000);

    expect(cluster.clock.now()).toBe(startTime);
  });

  it('fails pending requests and cancels all timers', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    for (const { storage } of cluster.members.values()) storage.hold();
    const pendingWrite = cluster.write(leader, 'key');
    const read = leader.server.backend.readBarrier();

    await cluster.close();

    expect(await pendingWrite).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
    expect(await read).toMatchObject({ ok: false });
    expect(cluster.clock.pendingTimers).toBe(0);
  });
});

describe('a member that restarts after a crash', () => {
  it('is not caught up until a leader confirms that its last entries are committed', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await waitForPublishedNames(cluster, leader);
    await cluster.waitFor(cluster.write(leader, 'acknowledged'));
    const storage = await cluster.kill(leader.id);

    const restarted = cluster.start(leader.id, storage);
    const rightAfterRestart = [
      restarted.server.backend.caughtUp,
      cluster.localValue(restarted, 'acknowledged'),
    ];
    await cluster.until('the member to catch up', () =>
      restarted.server.backend.caughtUp ? true : undefined,
    );

    expect(rightAfterRestart).toEqual([false, undefined]);
    expect(cluster.localValue(restarted, 'acknowledged')).toBe('x');
  });

  it('counts as caught up after one election timeout without a leader', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await waitForPublishedNames(cluster, leader);
    await cluster.waitFor(cluster.write(leader, 'acknowledged'));
    for (const { id } of await cluster.followers()) await cluster.kill(id);

    const restarted = cluster.start(leader.id, await cluster.kill(leader.id));
    await cluster.clock.advance(999);
    const justBeforeTimeout = restarted.server.backend.caughtUp;
    await cluster.clock.advance(1);

    expect([justBeforeTimeout, restarted.server.backend.caughtUp]).toEqual([false, true]);
  });
});
