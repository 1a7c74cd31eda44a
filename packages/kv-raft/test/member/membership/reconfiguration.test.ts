// Tests adding, updating and removing members on a manual clock: which member validates a change,
// when a new member counts toward quorum, and what happens to the writes of a removed member.
import { describe, expect, it } from 'vitest';
import type { MemberOutcome, WriteOutcome } from '../../../src/member/common/backend.js';
import type { PeerAddress } from '../../../src/peer/transport.js';
import { Counter, slowAddCommand } from '../../support/counter-machine.js';
import { makeHardState, memberEntry } from '../../support/disk/entries.js';
import { MemoryNetwork } from '../../support/peer/memory-network.js';
import { MemorySnapshots } from '../../support/disk/memory-snapshots.js';
import { MemoryStorage } from '../../support/disk/memory-storage.js';
import {
  startCluster,
  waitUntilHealthy,
  setCommand,
  runEventLoop,
} from '../../support/test-cluster.js';

describe('membership changes', () => {
  it('adds a member through a follower, and all members see it', async () => {
    const cluster = startCluster();
    const [follower] = await cluster.followers();
    await waitUntilHealthy(cluster, follower);

    const outcome = await cluster.waitFor(follower.server.backend.addMember(['http://d4:2380']));

    expect(outcome).toMatchObject({ ok: true, member: { peerUrls: ['http://d4:2380'], name: '' } });
    await cluster.waitFor(cluster.write(follower, 'later'));
    for (const { server } of cluster.members.values()) {
      expect(server.backend.members().map(({ peerUrls }) => peerUrls[0])).toContain(
        'http://d4:2380',
      );
    }
  });

  it('keeps accepting writes and changes if an added member never starts', async () => {
    const cluster = startCluster(['a1']);
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);

    const added = await cluster.waitFor(leader.server.backend.addMember(['http://typo:2380']));
    const id = added.ok ? added.member.id : '';
    const writeOutcome = await cluster.waitFor(cluster.write(leader, 'k'));
    const updated = await cluster.waitFor(
      leader.server.backend.updateMember(id, ['http://b2:2380']),
    );
    const listed = leader.server.backend.members().map(({ peerUrls }) => peerUrls[0]);
    const removed = await cluster.waitFor(leader.server.backend.removeMember(id));

    expect([added.ok, writeOutcome.ok, updated.ok, removed.ok]).toEqual([true, true, true, true]);
    expect(listed.sort()).toEqual(['http://a1:2380', 'http://b2:2380']);
    expect(leader.server.backend.members()).toHaveLength(1);
  });

  it('counts a new member toward quorum once it connects, even after a leader restart', async () => {
    const cluster = startCluster(['a1'], { snapshotCount: 5 });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const added = await cluster.waitFor(leader.server.backend.addMember(['http://b2:2380']));
    const id = added.ok ? added.member.id : '';
    for (let i = 0; i < 10; i += 1) await cluster.waitFor(cluster.write(leader, `k${i}`));
    const progressBeforeConnect = leader.server.backend.raftStatus()['progress'];
    const restarted = cluster.start('a1', await cluster.kill('a1'));
    await cluster.waitFor(cluster.write(restarted, 'restarted'));

    const emptyHardState = { term: 0, vote: undefined, commit: 0 };
    const disk = new MemoryStorage({ clusterId: 'c1', memberId: id }, [], emptyHardState);
    const newcomer = cluster.start(id, disk);
    await cluster.until('the new member to catch up', () =>
      cluster.localValue(newcomer, 'restarted'),
    );
    await cluster.kill(id);
    const withoutQuorum = await cluster.waitFor(cluster.write(restarted, 'k'));

    expect(progressBeforeConnect).toEqual({});
    expect(withoutQuorum.ok).toBe(false);
  });

  it('removes a new member through a follower that does not know about it yet', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [lagging] = await cluster.followers();
    await waitUntilHealthy(cluster, leader);
    cluster.network.shouldDrop = (message, _from, to) =>
      message.kind === 'append' && to === lagging.id;
    const added = await cluster.waitFor(leader.server.backend.addMember(['http://d4:2380']));
    const id = added.ok ? added.member.id : '';
    expect(lagging.server.backend.members()).toHaveLength(3);

    const pendingRemoval = lagging.server.backend.removeMember(id);
    await runEventLoop();
    cluster.network.shouldDrop = () => false;

    expect(await cluster.waitFor(pendingRemoval)).toMatchObject({ ok: true });
    expect(lagging.server.backend.members()).toHaveLength(3);
    expect(lagging.server.backend.isRemoved(id)).toBe(true);
  });

  it('rejects a duplicate addition while the first is committed but not yet applied', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const add = (url: string): Promise<MemberOutcome> => leader.server.backend.addMember([url]);

    // Block the leader's disk. The followers still form a quorum and commit the change, but the
    // leader cannot apply it until it has saved it.
    leader.storage.hold();
    const first = add('http://d4:2380');
    await runEventLoop();
    await cluster.clock.advance(1_000);
    const duplicate = add('http://d4:2380');
    await runEventLoop();
    leader.storage.release();

    expect(await cluster.waitFor(first)).toMatchObject({ ok: true });
    expect(await cluster.waitFor(duplicate)).toEqual({
      ok: false,
      refusal: { kind: 'peer-url-exists' },
    });
    expect(leader.server.backend.members()).toHaveLength(4);
  });

  it('does not re-add a removed member while a new leader is restoring a snapshot', async () => {
    const ids = ['a1', 'b2', 'c3', 'd4', 'e5'];
    const cluster = startCluster(ids, { snapshotCount: 5, keptEntries: 1 });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const lagging = cluster.member('b2');
    let finishRead = (): void => undefined;
    lagging.storage.beforeRead = () =>
      new Promise((resolve) => {
        finishRead = resolve;
      });
    cluster.network.shouldDrop = (message, _from, to) =>
      message.kind === 'append' && to === lagging.id;
    await cluster.waitFor(leader.server.backend.removeMember('c3'));
    for (let i = 0; i < 10; i += 1) await cluster.waitFor(cluster.write(leader, `k${i}`));
    cluster.network.shouldDrop = () => false;
    await cluster.until('the snapshot and the entries after it', () =>
      lagging.server.backend.raft.commitIndex === leader.server.backend.raft.commitIndex
        ? true
        : undefined,
    );

    cluster.network.shouldDrop = ({ kind }, from) => kind === 'voteRequest' && from !== lagging.id;
    await cluster.kill(leader.id);
    await cluster.until('the next leader', () =>
      lagging.server.backend.raft.role === 'leader' ? true : undefined,
    );
    await cluster.clock.advance(500);
    await runEventLoop();
    expect(lagging.server.backend.members()).toHaveLength(5);
    finishRead();
    await cluster.waitFor(cluster.write(lagging, 'restored'));

    const { progress } = lagging.server.backend.raftStatus();
    expect(Object.keys(progress as object).sort()).toEqual(['a1', 'd4', 'e5']);
  });

  it('does not re-add a removed member while the leader is applying a long command', async () => {
    const cluster = startCluster(['a1', 'b2', 'c3'], { makeV3: () => new Counter() });
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    await waitUntilHealthy(cluster, leader);

    const slowWrite = leader.server.backend.writeV3(slowAddCommand(200));
    await runEventLoop(10);
    const removed = leader.server.backend.removeMember(follower.id);
    const outcomes = await cluster.waitFor(Promise.all([slowWrite, removed]));
    await cluster.waitFor(cluster.write(leader, 'later'));

    expect(outcomes).toMatchObject([{ ok: true }, { ok: true }]);
    expect(leader.server.backend.members().map(({ id }) => id)).not.toContain(follower.id);
    const { progress } = leader.server.backend.raftStatus();
    expect(Object.keys(progress as object)).not.toContain(follower.id);
  });

  it('keeps a joining member connected to its seed peers until it appears in its own log', async () => {
    const entries = ['a1', 'b2'].map((id, i) => memberEntry(i + 1, id));
    const identity = { clusterId: 'c1', memberId: 'e5' };
    const storage = new MemoryStorage(identity, entries, makeHardState(1, entries.length));
    const peerLists: (readonly PeerAddress[])[] = [];
    const network = new MemoryNetwork();
    const cluster = startCluster(['e5'], {
      recovered: storage.recover(),
      seedPeers: ['b2', 'd4'].map((id) => ({ id, peerUrls: [`http://${id}-now:2380`] })),
      makeTransport: (events) => {
        const transport = network.join('e5', events, new MemorySnapshots());
        return Object.assign(transport, {
          setPeers: (list: readonly PeerAddress[]) => void peerLists.push(list),
        });
      },
    });
    await cluster.clock.advance(1);

    expect(peerLists.at(-1)?.map(({ peerUrls }) => peerUrls[0])).toEqual([
      'http://a1:2380',
      'http://b2-now:2380',
      'http://d4-now:2380',
    ]);
  });

  it('notifies a removed member of its removal', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    await waitUntilHealthy(cluster, leader);

    const outcome = await cluster.waitFor(leader.server.backend.removeMember(follower.id));
    await cluster.until('its removal', () => (follower.removed ? true : undefined));

    expect(outcome).toMatchObject({ ok: true });
    expect(leader.server.backend.isRemoved(follower.id)).toBe(true);
    expect(leader.server.backend.members()).toHaveLength(2);
  });

  it.each(['a follower', 'the leader'])(
    'reports the correct outcome of every write to %s while it is being removed',
    async (removedRole) => {
      const cluster = startCluster();
      const leader = await cluster.leader();
      const [follower] = await cluster.followers();
      await waitUntilHealthy(cluster, leader);
      const removedMember = removedRole === 'the leader' ? leader : follower;
      const writes: Promise<readonly [string, WriteOutcome]>[] = [];
      const sendWrite = (): void => {
        const key = `k${writes.length}`;
        writes.push(
          removedMember.server.backend.write(setCommand(key)).then((outcome) => [key, outcome]),
        );
      };
      sendWrite();
      await cluster.waitFor(Promise.all(writes));

      const pendingRemoval = leader.server.backend.removeMember(removedMember.id);
      for (let iteration = 0; !removedMember.removed && iteration < 1_000; iteration += 1) {
        sendWrite();
        await runEventLoop(1);
        if (iteration % 50 === 49) await cluster.clock.advance(50);
      }
      sendWrite();
      const outcome = await cluster.waitFor(pendingRemoval);
      const results = await cluster.waitFor(Promise.all(writes));
      const newLeader = await cluster.leader([removedMember.id]);

      expect(outcome).toMatchObject({ ok: true });
      const appliedKeys = results.filter(([, result]) => result.ok).map(([key]) => key);
      const failed = results.filter(([key]) => !appliedKeys.includes(key));
      expect(appliedKeys.length).toBeGreaterThan(0);
      expect(failed.length).toBeGreaterThan(0);
      expect(new Set(failed.map(([, result]) => JSON.stringify(result)))).toEqual(
        new Set(['{"ok":false,"failure":"E_RAFT_REMOVED"}']),
      );
      const { store } = newLeader.server.backend;
      const exists = (key: string): boolean =>
        store.get(`/1/${key}`, { recursive: false, sorted: false }).ok;
      expect(appliedKeys.filter((key) => !exists(key))).toEqual([]);
      expect(failed.filter(([key]) => exists(key))).toEqual([]);
    },
  );

  it.each([
    ['a peer URL that is in use', ['http://b2:2380'], { kind: 'peer-url-exists' }],
    ['too few started members', ['http://d4:2380'], { kind: 'unsafe' }],
  ])('rejects an addition because of %s', async (_label, urls, rejection) => {
    const isUnsafe = rejection.kind === 'unsafe';
    // With empty names, none of the three members counts as started.
    const cluster = startCluster(['a1', 'b2', 'c3'], isUnsafe ? { name: '' } : {});
    const leader = await cluster.leader();
    if (!isUnsafe) await waitUntilHealthy(cluster, leader);

    const outcome = await cluster.waitFor(leader.server.backend.addMember(urls));

    expect(outcome).toMatchObject({ ok: false, refusal: rejection });
  });
});
