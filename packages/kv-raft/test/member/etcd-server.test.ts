// Tests complete members on a manual clock: when writes are acknowledged, leader loss, slow disks,
// reads, snapshots and shutdown.
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Message } from '@corral/raft';
import { Applier } from '../../src/member/applier.js';
import { NoSpaceError } from '../../src/disk/errors.js';
import type { HostMessage } from '../../src/peer/transport.js';
import { MemberMetrics } from '../../src/member/member-metrics.js';
import { nobody, snapshotOf } from '../support/applying.js';
import { hard, identity, setEntry } from '../support/entries.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { TestCluster, cluster, namesPublished, tickMs, turns } from '../support/test-cluster.js';
import type { TestMember } from '../support/test-cluster.js';

function leads(member: TestMember): string | undefined {
  return member.server.backend.raft.leaderId;
}

/** Whether `promise` has resolved after the event loop has run. */
async function settled(promise: Promise<unknown>): Promise<boolean> {
  let done = false;
  void promise.then(() => (done = true));
  await turns();
  return done;
}

describe('writes', () => {
  it('acknowledges a write only once a majority has it on disk', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [first, second] = await three.followers();
    await three.outcome(three.write(leader, 'warm-up'));
    for (const member of [leader, first, second]) member.storage.hold();

    const asked = three.write(leader, 'key');
    await turns();
    expect(await settled(asked), 'saved by no member').toBe(false);
    leader.storage.release();
    expect(await settled(asked), 'saved by the leader only').toBe(false);
    first.storage.release();
    await turns();

    expect(await settled(asked), 'saved by two of three members').toBe(true);
    expect(await asked).toMatchObject({ ok: true });
    second.storage.release();
  });

  it('commits on the followers’ disks while the leader’s disk is blocked', async () => {
    const three = cluster();
    const leader = await three.leader();
    await three.outcome(three.write(leader, 'warm-up'));
    leader.storage.hold();

    const asked = three.write(leader, 'key');
    await turns();
    const [follower] = await three.followers();

    expect(three.value(follower, 'key'), 'two followers are a majority').toBe('x');
    expect(await settled(asked), 'the leader responds only after applying the write locally').toBe(
      false,
    );
    const next = three.write(follower, 'next');
    expect(await three.outcome(next), 'through a follower').toMatchObject({ ok: true });
    leader.storage.release();
    expect(await three.outcome(asked)).toMatchObject({ ok: true });
  });

  it('keeps an acknowledged write when the leader dies right afterward', async () => {
    const three = cluster();
    const leader = await three.leader();
    await three.outcome(three.write(leader, 'key', 'kept'));

    await three.kill(leader.id);
    const next = await three.leader();
    await three.outcome(next.server.backend.readBarrier());

    expect(three.value(next, 'key')).toBe('kept');
  });

  it('saves all writes of one event-loop iteration in one batch', async () => {
    const one = cluster(['a1']);
    const leader = await one.leader();
    await one.outcome(one.write(leader, 'warm-up'));
    const before = leader.storage.saved.length;

    const asked = Array.from({ length: 50 }, (_, i) => one.write(leader, `key-${i}`));
    await one.outcome(Promise.all(asked));

    const batches = leader.storage.saved.slice(before).filter(({ runs }) => runs.length > 0);
    expect(batches).toHaveLength(1);
    expect(batches[0]?.runs.flat()).toHaveLength(50);
  });

  it('accepts a write on a follower', async () => {
    const three = cluster();
    const [follower] = await three.followers();

    const outcome = await three.outcome(three.write(follower, 'key', 'through a follower'));

    expect(outcome).toMatchObject({ ok: true });
    expect(three.value(follower, 'key')).toBe('through a follower');
  });

  it('applies a write only once if it was forwarded twice', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [follower] = await three.followers();
    await three.outcome(three.write(leader, 'warm-up'));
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
    three.network.drops = (message, _from, to) => message.kind === 'append' && to === follower.id;
    const asked = follower.server.backend.write(command);
    await turns();
    three.network.drops = () => false;
    follower.server.onPeerDown(leader.id, 'lost');
    follower.server.onPeerUp(leader.id);

    expect(await three.outcome(asked)).toMatchObject({ ok: true });
    await three.outcome(three.write(leader, 'later'));
    const { raft, store } = leader.server.backend;
    const queue = store.get('/1/queue', { recursive: true, sorted: true });
    expect(queue.ok && queue.event.node.nodes).toHaveLength(1);
    expect(raft.appliedIndex).toBeGreaterThan(0);
  });

  it('fails a write if no leader is elected before the timeout', async () => {
    const three = cluster();
    const leader = await three.leader();
    const others = await three.followers();
    for (const { id } of others) await three.kill(id);
    await three.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    const before = three.clock.now();

    const outcome = await three.outcome(three.write(leader, 'key'));

    expect(outcome).toEqual({ ok: false, failure: 'E_RAFT_NO_LEADER' });
    expect(three.clock.now() - before).toBeGreaterThanOrEqual(6_900);
    expect(three.clock.now() - before).toBeLessThan(7_500);
  });

  it('completes a waiting write once a leader is elected', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [survivor] = await three.followers();
    await three.kill(leader.id);

    const outcome = await three.outcome(three.write(survivor, 'key', 'held'));

    expect(outcome).toMatchObject({ ok: true });
    expect(three.value(survivor, 'key')).toBe('held');
  });

  it('fails a write that no majority has saved', async () => {
    const three = cluster();
    const leader = await three.leader();
    for (const member of three.members.values()) {
      if (member !== leader) member.storage.hold();
    }

    const outcome = await three.outcome(three.write(leader, 'key'));

    expect(outcome).toMatchObject({ ok: false });
    expect(three.value(leader, 'key')).toBeUndefined();
  });

  it('rejects writes with E_DISK_FULL until there is free space again', async () => {
    const one = cluster(['a1']);
    const leader = await one.leader();
    await one.outcome(one.write(leader, 'before', 'kept'));

    leader.storage.reportSpace('full');
    const refused = await one.outcome(one.write(leader, 'key'));
    const read = await one.outcome(leader.server.backend.readBarrier());
    leader.storage.reportSpace('ok');
    const taken = await one.outcome(one.write(leader, 'key'));

    expect(refused).toEqual({ ok: false, failure: 'E_DISK_FULL' });
    expect(read).toEqual({ ok: true });
    expect(one.value(leader, 'before')).toBe('kept');
    expect(taken).toMatchObject({ ok: true });
  });
});

describe('a new cluster', () => {
  it('elects a leader within one tick of losing the member that would have campaigned first', async () => {
    const three = cluster();
    three.network.drops = (_message, from) => from === 'a1';
    await turns();
    three.network.isolate('a1');
    await turns();

    await three.clock.advance(tickMs);
    await turns();

    expect(leads(three.member('c3'))).toBe('b2');
  });

  it('with one member has a leader before the first tick, also after a restart', async () => {
    const one = cluster(['a1']);
    await turns();
    expect(leads(one.member('a1'))).toBe('a1');

    const again = one.start('a1', await one.kill('a1'));
    await turns();

    expect(leads(again)).toBe('a1');
  });
});

it('replaces a leader whose process has exited before the next tick', async () => {
  const three = cluster();
  const leader = await three.leader();
  const [first, second] = await three.followers();

  three.network.isolate(leader.id, true, 'refused');
  await turns();
  await three.clock.advance(tickMs - 1);
  await turns();

  expect([first.id, second.id]).toContain(leads(first));
});

it('reports the state of peer links, and counts no late heartbeats in a healthy cluster', async () => {
  const metrics = new MemberMetrics();
  const three = cluster(undefined, { metrics });
  const leader = await three.leader();
  const [follower] = await three.followers();
  for (let i = 0; i < 5; i += 1) await three.clock.advance(tickMs);
  const { backend } = follower.server;

  const before = backend.linkTo(leader.id);
  three.network.stall([leader.id]);

  expect([typeof before, backend.linkTo(leader.id)]).toEqual(['number', 'silent']);
  expect(metrics.heartbeatsLate.render().at(-1)).toMatch(/ 0$/);
  expect(backend.counters().get('etcd_server_snapshot_apply_in_progress_total')).toBe(0);
  three.network.stall([]);
});

describe('a full disk', () => {
  it('triggers a leadership transfer even if the member was elected after it filled up', async () => {
    const three = cluster();
    const first = await three.leader();
    for (const { storage } of await three.followers()) storage.reportSpace('full');
    const kept = await three.kill(first.id);
    const full = await three.leader();
    const back = three.start(first.id, kept);
    expect(await three.leader(), 'stays leader while its saves complete').toBe(full);
    full.storage.hold();

    const written = await three.outcome(three.write(back, 'key'));

    expect(written).toMatchObject({ ok: true });
    await three.until('another leader', () => (leads(back) === full.id ? undefined : leads(back)));
    full.storage.release();
  });

  it('transfers leadership to the most up-to-date peer, not the longest-connected one', async () => {
    const three = cluster(undefined, { failover: 'etcd' });
    const leader = await three.leader();
    const [first, other] = await three.followers();
    const storage = await three.kill(other.id);
    await three.clock.advance(tickMs);
    const newer = three.start(other.id, storage);
    await three.outcome(newer.server.backend.readBarrier());
    three.network.stall([first.id]);
    await three.outcome(three.write(leader, 'key'));

    leader.storage.reportSpace('full');
    await turns();

    expect(leads(newer)).toBe(newer.id);
    three.network.stall([]);
  });
});

describe('a disk failure', () => {
  it('stops the member and fails its requests, while the other members continue', async () => {
    const three = cluster();
    const leader = await three.leader();
    await three.outcome(three.write(leader, 'before', 'kept'));
    leader.storage.hold();
    const open = three.write(leader, 'open');
    await turns();

    leader.storage.fail();
    await turns();

    expect(leader.fatal).toHaveLength(1);
    expect(leader.fatal[0]).toMatchObject({ code: 'E_STORAGE_FAILED' });
    const stopped = { ok: false, failure: 'E_RAFT_STOPPED' };
    expect(await three.outcome(open)).toEqual(stopped);
    expect(await three.outcome(three.write(leader, 'late'))).toEqual(stopped);
    expect(await three.outcome(leader.server.backend.readBarrier())).toEqual(stopped);
    await three.kill(leader.id);
    const next = await three.leader();
    expect(await three.outcome(three.write(next, 'after'))).toMatchObject({ ok: true });
    expect(three.value(next, 'before')).toBe('kept');
  });
});

describe('a linearizable read', () => {
  it('on a follower sees every write that was acknowledged before it started', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [follower] = await three.followers();
    await three.outcome(three.write(leader, 'key', 'first'));
    three.network.drops = (message, _from, to) => message.kind === 'append' && to === follower.id;
    await three.outcome(three.write(leader, 'key', 'second'));
    expect(three.value(follower, 'key')).toBe('first');

    const read = follower.server.backend.readBarrier();
    expect(await settled(read), 'before it has caught up').toBe(false);
    three.network.drops = () => false;

    expect(await three.outcome(read)).toEqual({ ok: true });
    expect(three.value(follower, 'key')).toBe('second');
  });

  it('fails on a partitioned leader', async () => {
    const three = cluster();
    const leader = await three.leader();
    await three.outcome(three.write(leader, 'key', 'old'));
    three.network.isolate(leader.id);

    const read = leader.server.backend.readBarrier();
    const next = await three.leader([leader.id]);
    await three.outcome(three.write(next, 'key', 'new'));

    expect(await three.outcome(read)).toEqual({ ok: false, failure: 'E_RAFT_NO_LEADER' });
  });

  it("ignores a ReadIndex response that was meant for the member's previous process", async () => {
    const three = cluster();
    const leader = await three.leader();
    const [follower] = await three.followers();
    let late: HostMessage | undefined;
    three.network.drops = (message, _from, to) => {
      if (message.kind !== 'readIndexAnswer' || to !== follower.id) return false;
      late ??= message;
      return true;
    };
    void follower.server.backend.readBarrier();
    const answer = await three.until('a ReadIndex response', () => late);
    const storage = await three.kill(follower.id);
    await three.outcome(three.write(leader, 'key', 'new'));

    three.network.drops = (message, _from, to) =>
      to === follower.id && (message.kind === 'append' || message.kind === 'readIndexAnswer');
    const again = three.start(follower.id, storage);
    await three.until('a leader', () => again.server.backend.raft.leaderId);
    const read = again.server.backend.readBarrier();
    await turns();
    again.server.onHostMessage(leader.id, answer);

    expect(await settled(read)).toBe(false);
    three.network.drops = () => false;
    expect(await three.outcome(read)).toEqual({ ok: true });
    expect(three.value(again, 'key')).toBe('new');
  });

  it('does not append to the log', async () => {
    const one = cluster(['a1']);
    const leader = await one.leader();
    await one.outcome(one.write(leader, 'key'));
    const before = leader.server.backend.raft.commitIndex;

    await one.outcome(leader.server.backend.readBarrier());

    expect(leader.server.backend.raft.commitIndex).toBe(before);
  });

  it('appends a log entry if quorumRead is "log"', async () => {
    const one = cluster(['a1'], { quorumRead: 'log' });
    const leader = await one.leader();
    await one.outcome(one.write(leader, 'key'));
    const before = leader.server.backend.raft.commitIndex;

    await one.outcome(leader.server.backend.readBarrier());

    expect(leader.server.backend.raft.commitIndex).toBe(before + 1);
  });
});

describe('snapshots', () => {
  it('are taken after snapshotCount entries, and used on restart', async () => {
    const one = cluster(['a1'], { snapshotCount: 20 });
    const leader = await one.leader();
    for (let i = 0; i < 50; i += 1) await one.outcome(one.write(leader, 'key', `value ${i}`));
    await one.until('two snapshots', () => leader.storage.committed[1]);
    const { index = 0 } = leader.storage.committed[0] ?? {};
    expect(index).toBeGreaterThan(20);
    expect(index).toBeLessThan(30);

    const storage = await one.kill('a1');
    const again = one.start('a1', storage);

    expect(storage.recover().snapshot?.meta.index).toBeGreaterThan(40);
    await one.outcome(again.server.backend.readBarrier());
    expect(one.value(again, 'key')).toBe('value 49');
  });

  it('contain the state at their index, even if entries are applied while they start', async () => {
    const one = cluster(['a1'], { snapshotCount: 20 });
    const { storage, server } = await one.leader();
    let goOn: (() => void) | undefined;
    let state = '';
    storage.beforeSnapshot = () => {
      state = server.backend.store.hash();
      return new Promise((resolve) => (goOn = resolve));
    };
    for (let i = 0; i < 30; i += 1) {
      await one.outcome(one.write(one.member('a1'), 'key', `value ${i}`));
    }
    goOn?.();
    const meta = await one.until('a snapshot', () => storage.committed[0]);

    const restored = new Applier(nobody);
    restored.restore(meta, storage.recover().snapshot?.chunks ?? []);

    expect(restored.store.hash()).toBe(state);
  });

  it('are also taken after enough bytes, and the log then retains only a few large entries', async () => {
    const one = cluster(['a1']);
    const leader = await one.leader();
    const value = 'x'.repeat(1024 * 1024);
    for (let i = 0; i < 70; i += 1) await one.outcome(one.write(leader, 'key', value));

    const meta = await one.until('a snapshot', () => leader.storage.committed[0]);

    const entries = leader.server.backend.counters().get('corral_raft_log_entries') ?? 0;
    expect(meta.index).toBeLessThan(80);
    expect(entries - (leader.server.backend.raft.commitIndex - meta.index)).toBe(31);
  });

  it('catch up a member whose missing entries have been compacted', async () => {
    const three = cluster(['a1', 'b2', 'c3'], { snapshotCount: 5_100 });
    const leader = await three.leader();
    const [away] = await three.followers();
    const storage = await three.kill(away.id);
    for (let batch = 0; batch < 12; batch += 1) {
      const asked = Array.from({ length: 1_000 }, (_, i) =>
        three.write(leader, `key-${i}`, `value ${batch}`),
      );
      await three.outcome(Promise.all(asked));
    }
    await three.until('a snapshot', () => leader.storage.committed[1]);

    const back = three.start(away.id, storage);
    await three.outcome(back.server.backend.readBarrier());

    expect(storage.saved.filter(({ installed }) => installed !== undefined)).toHaveLength(1);
    expect(three.value(back, 'key-999')).toBe('value 11');
    expect(await three.outcome(three.write(back, 'after'))).toMatchObject({ ok: true });
  });

  it('neither skip nor repeat entries if a second one arrives during a restore', async () => {
    const three = new TestCluster([]);
    const storage = new MemoryStorage(identity, [], hard(0));
    const member = three.start('a1', storage);
    onTestFinished(() => three.close());
    const source = new Applier(nobody);
    let index = 0;
    const snapshotAt = async (end: number): Promise<Message & { kind: 'snapshot' }> => {
      while (index < end) {
        index += 1;
        source.apply(setEntry(index, 'key', `value ${index}`));
      }
      const meta = { index, term: 1, voters: ['a1', 'b2'] };
      const writer = await storage.createSnapshot(meta);
      for (const chunk of snapshotOf(source)) await writer.write(chunk);
      await writer.finish();
      return { kind: 'snapshot', from: 'b2', to: 'a1', term: 5, meta };
    };
    let goOn: () => void = () => undefined;
    storage.beforeRead = (meta) =>
      meta.index === 10 ? new Promise((resolve) => (goOn = resolve)) : Promise.resolve();

    const appendBehind = (prevIndex: number): void => {
      const commit = prevIndex + 1;
      const entries = [{ ...setEntry(commit, 'key', `value ${commit}`), term: 5 }];
      const about = { from: 'b2', to: 'a1', term: 5, prevIndex, prevTerm: 1 };
      member.server.onMessage({ kind: 'append', ...about, entries, commit });
    };

    member.server.onSnapshot('b2', await snapshotAt(10));
    await turns();
    // This entry is committed, but waits for the first snapshot. The second snapshot then covers it.
    appendBehind(10);
    await turns();
    member.server.onSnapshot('b2', await snapshotAt(20));
    appendBehind(20);
    await turns();
    goOn();
    await turns();

    expect(member.fatal).toEqual([]);
    expect(member.server.backend.raft.appliedIndex).toBe(21);
    expect(three.value(member, 'key')).toBe('value 21');
  });

  it('are skipped while the disk is full, without stopping the member', async () => {
    const one = cluster(['a1'], { snapshotCount: 20 });
    const leader = await one.leader();
    let attempts = 0;
    leader.storage.beforeSnapshot = () => {
      attempts += 1;
      throw new NoSpaceError('E_NO_SPACE', 'no space left for a snapshot');
    };
    for (let i = 0; i < 70; i += 1) await one.outcome(one.write(leader, 'key', `value ${i}`));

    expect(leader.fatal).toEqual([]);
    expect(attempts).toBe(3);
    leader.storage.beforeSnapshot = () => undefined;
    for (let i = 0; i < 25; i += 1) await one.outcome(one.write(leader, 'key'));
    await one.until('a snapshot', () => leader.storage.committed[0]);
  });

  it('stop the member on any other disk error', async () => {
    const one = cluster(['a1'], { snapshotCount: 20 });
    const leader = await one.leader();
    leader.storage.beforeSnapshot = () => {
      throw new Error('EIO: i/o error, open');
    };

    for (let i = 0; i < 25; i += 1) void one.write(leader, 'key');
    await one.until('a fatal error', () => leader.fatal[0]);

    expect(leader.fatal.map(String)).toEqual(['Error: EIO: i/o error, open']);
  });
});

describe('shutdown', () => {
  it('transfers leadership first', async () => {
    const three = cluster();
    const leader = await three.leader();
    await three.outcome(three.write(leader, 'key'));

    await three.outcome(leader.server.handOver(1_000));

    const next = leader.server.backend.raft.leaderId;
    expect(next).not.toBe(leader.id);
    expect(next).toBeDefined();
  });

  it('does not wait for a successor in a single-member cluster', async () => {
    const one = cluster(['a1']);
    const leader = await one.leader();
    const before = one.clock.now();

    await leader.server.handOver(1_000);

    expect(one.clock.now()).toBe(before);
  });

  it('fails pending requests and cancels all timers', async () => {
    const three = cluster();
    const leader = await three.leader();
    for (const { storage } of three.members.values()) storage.hold();
    const open = three.write(leader, 'key');
    const read = leader.server.backend.readBarrier();

    await three.close();

    expect(await open).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
    expect(await read).toMatchObject({ ok: false });
    expect(three.clock.pendingTimers).toBe(0);
  });
});

describe('a member that restarts after a crash', () => {
  it('is not caught up until a leader confirms its last entries', async () => {
    const three = cluster();
    const before = await three.leader();
    await namesPublished(three, before);
    await three.outcome(three.write(before, 'acknowledged'));
    const storage = await three.kill(before.id);

    const again = three.start(before.id, storage);
    const atOnce = [again.server.backend.caughtUp, three.value(again, 'acknowledged')];
    await three.until('the member to catch up', () =>
      again.server.backend.caughtUp ? true : undefined,
    );

    expect(atOnce).toEqual([false, undefined]);
    expect(three.value(again, 'acknowledged')).toBe('x');
  });

  it('waits at most one election timeout to catch up', async () => {
    const three = cluster();
    const before = await three.leader();
    await namesPublished(three, before);
    await three.outcome(three.write(before, 'acknowledged'));
    for (const { id } of await three.followers()) await three.kill(id);

    const again = three.start(before.id, await three.kill(before.id));
    await three.clock.advance(999);
    const shortly = again.server.backend.caughtUp;
    await three.clock.advance(1);

    expect([shortly, again.server.backend.caughtUp]).toEqual([false, true]);
  });
});
