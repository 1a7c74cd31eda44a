// Tests members whose saves are slow. In the `etcd` failover mode, a member falls silent while a
// save is overdue. In the `quick` mode, it does not.
import { describe, expect, it } from 'vitest';
import type { FailoverMode } from '../../src/config/failover.js';
import { stallTimeoutMs } from '../../src/member/raft/save-watchdog.js';
import { Counter, addCommand } from '../support/counter-machine.js';
import {
  runEventLoop,
  startCluster,
  tickMs,
  waitForPublishedNames,
} from '../support/test-cluster.js';
import type { TestCluster, TestMember } from '../support/test-cluster.js';

/** Starts three members that have nothing left to save. */
async function startIdleCluster(failover: FailoverMode = 'etcd') {
  const cluster = startCluster(undefined, { failover, makeV3: () => new Counter() });
  const leader = await cluster.leader();
  await waitForPublishedNames(cluster, leader);
  await runFor(cluster, 2_000);
  const [follower, otherFollower] = await cluster.followers();
  return { cluster, leader, follower, otherFollower, term: termOf(leader) };
}

async function runFor(cluster: TestCluster, ms: number): Promise<void> {
  await runEventLoop();
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += tickMs) {
    await cluster.clock.advance(tickMs);
    await runEventLoop();
  }
}

function termOf(member: TestMember): number {
  return member.server.backend.raft.term;
}

/** Returns a list that collects the kinds of the messages that `member` sends from now on. */
function recordMessages(cluster: TestCluster, member: TestMember): string[] {
  const kinds: string[] = [];
  cluster.network.shouldDrop = ({ kind }, from) => {
    if (from === member.id) kinds.push(kind);
    return false;
  };
  return kinds;
}

describe('a leader with a slow disk', () => {
  it('is replaced during a save of 3 s, and rejoins as a follower', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    leader.storage.hold();
    void cluster.write(follower, 'first');

    await runFor(cluster, 3_000);

    expect([undefined, leader.id]).not.toContain(follower.server.backend.raft.leaderId);
    expect(await cluster.waitFor(cluster.write(follower, 'next'))).toMatchObject({ ok: true });
    leader.storage.release();
    await cluster.waitFor(leader.server.backend.readBarrier());
    expect(cluster.localValue(leader, 'next')).toBe('x');
  });

  it('replicates one more write for the next leader to commit, and loses the later ones', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    leader.storage.hold();
    void cluster.write(follower, 'first');
    await runFor(cluster, 1_000);

    const writes = [];
    for (const key of ['last', 'lost', 'lost']) {
      writes.push(cluster.write(follower, key));
      await runEventLoop();
    }
    expect(cluster.localValue(follower, 'last')).toBeUndefined();
    await cluster.leader([leader.id]);
    leader.storage.release();

    expect(await cluster.waitFor(Promise.all(writes))).toMatchObject([
      { ok: true },
      { ok: false },
      { ok: false },
    ]);
    expect(cluster.localValue(follower, 'lost')).toBeUndefined();
  });

  it('replicates no more writes if one is in flight when it falls silent', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    leader.storage.hold();
    cluster.network.shouldDrop = ({ kind }) => kind === 'appendReply';
    void cluster.write(follower, 'first');
    await runEventLoop();
    void cluster.write(follower, 'batched');
    await runFor(cluster, 500);
    const messages = recordMessages(cluster, leader);

    await runFor(cluster, tickMs);

    expect(messages).toEqual([]);
  });

  it('keeps sending for the first 500 ms of each save', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    const messages = recordMessages(cluster, leader);
    const sendsInNextTick = async (): Promise<boolean> => {
      messages.length = 0;
      await runFor(cluster, tickMs);
      return messages.length > 0;
    };

    for (const key of ['first', 'second']) {
      leader.storage.hold();
      void cluster.write(follower, key);
      await runFor(cluster, 400);

      expect(cluster.localValue(follower, key)).toBe('x');
      expect([await sendsInNextTick(), await sendsInNextTick()]).toEqual([true, false]);
      leader.storage.release();
      await runEventLoop();
    }
  });

  it('stays leader if each save takes 1.3 s', async () => {
    const { cluster, leader, follower, term } = await startIdleCluster();

    for (let i = 0; i < 5; i += 1) {
      leader.storage.hold();
      const write = cluster.write(follower, `key-${i}`);
      await runFor(cluster, 1_300);
      leader.storage.release();
      expect(await write).toMatchObject({ ok: true });
    }

    expect(termOf(follower)).toBe(term);
  });

  it('stays leader during a save with four syncs of 800 ms', async () => {
    const { cluster, leader, follower, term } = await startIdleCluster();
    const stats = { ...leader.storage.stats };
    Object.defineProperty(leader.storage, 'stats', { value: stats });
    leader.storage.hold();
    void cluster.write(follower, 'key');

    for (let i = 0; i < 4; i += 1) {
      await runFor(cluster, 800);
      stats.fsyncs += 1;
    }

    expect(termOf(follower)).toBe(term);
  });

  it('stays leader if it only has to save the commit index', async () => {
    const { cluster, leader, follower, term } = await startIdleCluster();
    await cluster.waitFor(cluster.write(leader, 'key'));
    leader.storage.hold();

    await runFor(cluster, 5_000);

    expect(leader.storage.isSyncing()).toBe(true);
    expect(termOf(follower)).toBe(term);
  });

  it('stays leader with quick failover', async () => {
    const { cluster, leader, follower, term } = await startIdleCluster('quick');
    leader.storage.hold();
    void cluster.write(follower, 'first');

    await runFor(cluster, 5_000);

    expect(await cluster.waitFor(cluster.write(follower, 'next'))).toMatchObject({ ok: true });
    expect(termOf(follower)).toBe(term);
  });

  it('reports the stall, and lets its own requests time out', async () => {
    const { cluster, leader } = await startIdleCluster();
    leader.storage.hold();
    const write = cluster.write(leader, 'key');

    await runFor(cluster, stallTimeoutMs);

    expect(leader.server.diskProblem).toBe('stalled');
    expect(await cluster.waitFor(write)).toEqual({ ok: false, failure: 'E_RAFT_TIMEOUT' });
  });

  it('delays linearizable reads even if it is the only member', async () => {
    const cluster = startCluster(['a1'], { failover: 'etcd' });
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    leader.storage.hold();
    void cluster.write(leader, 'key');
    await runFor(cluster, 1_000);

    const outcomes: unknown[] = [];
    void leader.server.backend.readBarrierV3().then((outcome) => outcomes.push(outcome));
    await runFor(cluster, 2_000);
    expect(outcomes).toEqual([]);
    leader.storage.release();
    await runEventLoop();

    expect(outcomes).toEqual([{ ok: true }]);
  });
});

describe('a follower with a slow disk', () => {
  it('forwards writes only once its save completes', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    follower.storage.hold();
    await cluster.waitFor(cluster.write(leader, 'first'));
    await runFor(cluster, 1_000);

    const timedOut = await cluster.waitFor(follower.server.backend.writeV3(addCommand(1)));
    const write = cluster.write(follower, 'next');
    await runFor(cluster, 1_000);

    expect(timedOut).toEqual({ ok: false, failure: 'E_RAFT_TIMEOUT' });
    expect(cluster.localValue(leader, 'next')).toBeUndefined();
    follower.storage.release();
    expect(await cluster.waitFor(write)).toMatchObject({ ok: true });
  });

  it.each([
    ['holds writes back during a save that follows an overdue one', 1_000, undefined],
    ['forwards writes during a save that follows an ordinary one', 400, 'x'],
  ])('%s', async (_title, previousSaveMs, value) => {
    const { cluster, leader, follower } = await startIdleCluster();
    for (const saveMs of [previousSaveMs, 0]) {
      follower.storage.release();
      await runEventLoop();
      follower.storage.hold();
      void cluster.write(leader, 'key');
      await runFor(cluster, saveMs);
    }

    void cluster.write(follower, 'forwarded');
    await runEventLoop();

    expect(cluster.localValue(leader, 'forwarded')).toBe(value);
  });

  it('does not campaign', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    follower.storage.hold();
    await cluster.waitFor(cluster.write(leader, 'key'));
    cluster.network.shouldDrop = (_message, _from, to) => to === follower.id;

    await runFor(cluster, 3_000);

    expect(follower.server.backend.raft.leaderId).toBe(leader.id);
  });

  it('saves everything that arrived during an overdue save in one batch', async () => {
    const { cluster, leader, follower } = await startIdleCluster();
    follower.storage.hold();
    for (const key of ['first', 'early']) await cluster.waitFor(cluster.write(leader, key));
    await runFor(cluster, 1_000);
    await cluster.waitFor(cluster.write(leader, 'late'));
    const { savedBatches } = follower.storage;
    savedBatches.length = 0;

    follower.storage.release();
    await runEventLoop();

    expect(savedBatches.map(({ runs }) => runs.flat().length)).toEqual([1, 2]);
  });

  it('postpones saving the commit index, which would delay the next write', async () => {
    const { cluster, follower } = await startIdleCluster();
    follower.storage.hold();
    void cluster.write(follower, 'key');
    await runFor(cluster, 1_000);
    follower.storage.release();
    const savedCommit = () => follower.storage.savedBatches.at(-1)?.hardState?.commit;
    await runFor(cluster, 5_000);
    const { appliedIndex } = follower.server.backend.raft;

    expect(savedCommit()).toBe(appliedIndex - 1);
    await runFor(cluster, 5_000);
    expect(savedCommit()).toBe(appliedIndex);
  });
});

describe('a busy machine', () => {
  it('sees no election when the disk that all members share stalls', async () => {
    const { cluster, leader, follower, otherFollower, term } = await startIdleCluster();
    const members = [leader, follower, otherFollower];
    for (const { storage } of members) storage.hold();
    const write = cluster.write(leader, 'key');

    await runFor(cluster, 5_000);
    for (const { storage } of members) storage.release();

    expect(await cluster.waitFor(write)).toMatchObject({ ok: true });
    await runFor(cluster, 2_000);
    expect(members.map(termOf)).toEqual([term, term, term]);
    expect(leader.server.backend.raft.role).toBe('leader');
  });

  it('sees no election when a stalled save goes on to wait for a new segment', async () => {
    const { cluster, leader, follower, otherFollower, term } = await startIdleCluster();
    const members = [leader, follower, otherFollower];
    for (const { storage } of members) storage.hold();
    void cluster.write(follower, 'key');
    await runFor(cluster, 3_000);

    for (const { storage } of members) storage.isSyncing = () => false;
    await runFor(cluster, 3_000);
    for (const { storage } of members) storage.release();
    await runFor(cluster, 2_000);

    expect(members.map(termOf)).toEqual([term, term, term]);
    expect(leader.server.backend.raft.role).toBe('leader');
  });

  it('sees all members save the commit index at once, even if they started at different times', async () => {
    const { cluster, leader, follower, otherFollower } = await startIdleCluster();
    await cluster.kill(follower.id);
    await runFor(cluster, 500);
    const members = [leader, cluster.start(follower.id, follower.storage), otherFollower];
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    await runFor(cluster, 2_000);
    await cluster.waitFor(cluster.write(leader, 'key'));
    await runFor(cluster, tickMs);
    for (const { storage } of members) storage.hold();

    const syncingCounts = new Set<number>();
    for (let i = 0; i < 10; i += 1) {
      await runFor(cluster, tickMs);
      syncingCounts.add(members.filter(({ storage }) => storage.isSyncing()).length);
    }

    expect([...syncingCounts]).toEqual([0, 3]);
  });

  it('does not count the time in which the process did not run', async () => {
    const { cluster, leader } = await startIdleCluster();
    leader.storage.hold();
    void cluster.write(leader, 'key');
    await runFor(cluster, tickMs);
    const messages = recordMessages(cluster, leader);

    // After a pause, the clock has jumped but only one tick is due.
    const now = cluster.clock.now.bind(cluster.clock);
    cluster.clock.now = () => now() + 5_000;
    await runFor(cluster, tickMs);

    expect(messages).toContain('heartbeat');
  });
});

it('keeps a member with a full disk in contact with the others', async () => {
  const { cluster, leader, follower } = await startIdleCluster();
  follower.storage.hold();
  follower.storage.reportSpace('full');
  await cluster.waitFor(cluster.write(leader, 'key'));
  await runFor(cluster, 1_000);
  const messages = recordMessages(cluster, follower);

  await cluster.kill(leader.id);
  await runFor(cluster, 2_000);

  expect(messages.filter((kind) => kind.startsWith('vote'))).not.toEqual([]);
});

describe.each(['etcd', 'quick'] as const)('linearizable reads with --failover %s', (failover) => {
  /** Makes a member miss a committed write, because its disk is stalled or full. */
  async function breakDisk(role: 'leader' | 'follower', problem: 'stalled' | 'full') {
    const { cluster, otherFollower, ...members } = await startIdleCluster(failover);
    const member = members[role];
    member.storage.hold();
    if (problem === 'full') member.storage.reportSpace('full');
    await runFor(cluster, tickMs);
    await cluster.waitFor(cluster.write(otherFollower, 'key'));
    await runFor(cluster, stallTimeoutMs);
    const { backend } = member.server;
    const outcomes: string[] = [];
    const read = (): void => {
      for (const barrier of [backend.readBarrier(), backend.readBarrierV3()])
        void barrier.then((outcome) => outcomes.push(outcome.ok ? 'ok' : outcome.failure));
    };
    return { cluster, member, outcomes, read };
  }

  it.each([
    ['leader', 'stalled', 7_000, 'E_RAFT_TIMEOUT'],
    ['follower', 'stalled', 7_000, 'E_RAFT_TIMEOUT'],
    ['leader', 'full', tickMs, 'E_DISK_FULL'],
    ['follower', 'full', tickMs, 'E_DISK_FULL'],
  ] as const)(
    'fail at a %s whose disk is %s within %i ms, and succeed once it works',
    async (role, problem, timeoutMs, failure) => {
      const { cluster, member, outcomes, read } = await breakDisk(role, problem);

      read();
      await runFor(cluster, tickMs);
      read();
      await runFor(cluster, timeoutMs);
      expect(outcomes.splice(0)).toEqual([failure, failure, failure, failure]);

      member.storage.reportSpace('ok');
      member.storage.release();
      await runFor(cluster, 1_000);
      read();
      await runFor(cluster, tickMs);
      expect(outcomes).toEqual(['ok', 'ok']);
    },
  );

  it('succeed while every disk is full, because nothing more is committed', async () => {
    const cluster = startCluster(['a1'], { failover });
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'saved'));
    leader.storage.hold();
    void cluster.write(leader, 'unsaved');
    leader.storage.reportSpace('full');
    await runFor(cluster, stallTimeoutMs + tickMs);

    expect(await cluster.waitFor(leader.server.backend.readBarrierV3())).toEqual({ ok: true });
  });
});

describe('a member asks proxies to avoid it', () => {
  async function recordChanges(failover: FailoverMode) {
    const { cluster, leader, follower } = await startIdleCluster(failover);
    const { server, storage } = follower;
    const changes: boolean[] = [];
    server.onShouldAvoidChange = () => changes.push(server.shouldAvoid);
    return { cluster, leader, storage, changes };
  }

  it.each(['etcd', 'quick'] as const)(
    'while its disk is full, with --failover %s',
    async (failover) => {
      const { cluster, storage, changes } = await recordChanges(failover);

      for (const state of ['full', 'ok'] as const) {
        storage.reportSpace(state);
        await runFor(cluster, 2 * tickMs);
      }

      expect(changes).toEqual([true, false]);
    },
  );

  it.each([
    ['quick', [true, false]],
    ['etcd', []],
  ] as const)(
    'from its first stalled save to its last, only with quick failover (%s)',
    async (failover, expected) => {
      const { cluster, leader, storage, changes } = await recordChanges(failover);

      storage.hold();
      for (const key of ['first', 'second']) {
        void cluster.write(leader, key);
        await runFor(cluster, stallTimeoutMs);
        void cluster.write(leader, 'next');
        await runFor(cluster, tickMs);
        storage.release();
        storage.hold();
      }
      storage.release();
      await runFor(cluster, tickMs);

      expect(changes).toEqual(expected);
    },
  );
});
