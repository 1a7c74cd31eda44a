// Tests adding, updating and removing members on a manual clock: which member validates a change,
// when a new member counts toward quorum, and what happens to the writes of a removed member.
import { describe, expect, it } from 'vitest';
import type { MemberOutcome, WriteOutcome } from '../../src/member/backend.js';
import type { PeerAddress } from '../../src/peer/transport.js';
import { Counter, addSlowly } from '../support/counter.js';
import { hard, memberEntry } from '../support/entries.js';
import { MemoryNetwork } from '../support/memory-network.js';
import { MemorySnapshots } from '../support/memory-snapshots.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { cluster, takesChanges, set, turns } from '../support/test-cluster.js';

describe('membership changes', () => {
  it('adds a member through a follower, and all members see it', async () => {
    const three = cluster();
    const [follower] = await three.followers();
    await takesChanges(three, follower);

    const outcome = await three.outcome(follower.server.backend.addMember(['http://d4:2380']));

    expect(outcome).toMatchObject({ ok: true, member: { peerUrls: ['http://d4:2380'], name: '' } });
    await three.outcome(three.write(follower, 'later'));
    for (const { server } of three.members.values()) {
      expect(server.backend.members().map(({ peerUrls }) => peerUrls[0])).toContain(
        'http://d4:2380',
      );
    }
  });

  it('keeps working if an added member never starts, and can update and remove it', async () => {
    const one = cluster(['a1']);
    const alone = await one.leader();
    await takesChanges(one, alone);

    const added = await one.outcome(alone.server.backend.addMember(['http://typo:2380']));
    const id = added.ok ? added.member.id : '';
    const written = await one.outcome(one.write(alone, 'k'));
    const moved = await one.outcome(alone.server.backend.updateMember(id, ['http://b2:2380']));
    const listed = alone.server.backend.members().map(({ peerUrls }) => peerUrls[0]);
    const removed = await one.outcome(alone.server.backend.removeMember(id));

    expect([added.ok, written.ok, moved.ok, removed.ok]).toEqual([true, true, true, true]);
    expect(listed.sort()).toEqual(['http://a1:2380', 'http://b2:2380']);
    expect(alone.server.backend.members()).toHaveLength(1);
  });

  it('counts a new member toward quorum once it connects, even after a snapshot and a restart', async () => {
    const one = cluster(['a1'], { snapshotCount: 5 });
    const first = await one.leader();
    await takesChanges(one, first);
    const added = await one.outcome(first.server.backend.addMember(['http://b2:2380']));
    const id = added.ok ? added.member.id : '';
    for (let i = 0; i < 10; i += 1) await one.outcome(one.write(first, `k${i}`));
    const before = first.server.backend.raftStatus()['progress'];
    const alone = one.start('a1', await one.kill('a1'));
    await one.outcome(one.write(alone, 'restarted'));

    const nothing = { term: 0, vote: undefined, commit: 0 };
    const disk = new MemoryStorage({ clusterId: 'c1', memberId: id }, [], nothing);
    const newcomer = one.start(id, disk);
    await one.until('the new member to catch up', () => one.value(newcomer, 'restarted'));
    await one.kill(id);
    const unanswered = await one.outcome(one.write(alone, 'k'));

    expect(before).toEqual({});
    expect(unanswered.ok).toBe(false);
  });

  it('validates on the leader, not on a follower that has not seen the member yet', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [behind] = await three.followers();
    await takesChanges(three, leader);
    three.network.drops = (message, _from, to) => message.kind === 'append' && to === behind.id;
    const added = await three.outcome(leader.server.backend.addMember(['http://d4:2380']));
    const id = added.ok ? added.member.id : '';
    expect(behind.server.backend.members()).toHaveLength(3);

    const removing = behind.server.backend.removeMember(id);
    await turns();
    three.network.drops = () => false;

    expect(await three.outcome(removing)).toMatchObject({ ok: true });
    expect(behind.server.backend.members()).toHaveLength(3);
    expect(behind.server.backend.isRemoved(id)).toBe(true);
  });

  it('validates a change against the result of the previous change', async () => {
    const three = cluster();
    const leader = await three.leader();
    await takesChanges(three, leader);
    const add = (url: string): Promise<MemberOutcome> => leader.server.backend.addMember([url]);

    // The followers' disks commit the change, but the leader applies it only after its own disk has
    // caught up.
    leader.storage.hold();
    const first = add('http://d4:2380');
    await turns();
    await three.clock.advance(1_000);
    const same = add('http://d4:2380');
    await turns();
    leader.storage.release();

    expect(await three.outcome(first)).toMatchObject({ ok: true });
    expect(await three.outcome(same)).toEqual({ ok: false, refusal: { kind: 'peer-url-exists' } });
    expect(leader.server.backend.members()).toHaveLength(4);
  });

  it('does not re-add a removed member while a new leader is restoring a snapshot', async () => {
    const ids = ['a1', 'b2', 'c3', 'd4', 'e5'];
    const five = cluster(ids, { snapshotCount: 5, keptEntries: 1 });
    const leader = await five.leader();
    await takesChanges(five, leader);
    const behind = five.member('b2');
    let read = (): void => undefined;
    behind.storage.beforeRead = () =>
      new Promise((resolve) => {
        read = resolve;
      });
    five.network.drops = (message, _from, to) => message.kind === 'append' && to === behind.id;
    await five.outcome(leader.server.backend.removeMember('c3'));
    for (let i = 0; i < 10; i += 1) await five.outcome(five.write(leader, `k${i}`));
    five.network.drops = () => false;
    await five.until('the snapshot and the entries after it', () =>
      behind.server.backend.raft.commitIndex === leader.server.backend.raft.commitIndex
        ? true
        : undefined,
    );

    five.network.drops = ({ kind }, from) => kind === 'voteRequest' && from !== behind.id;
    await five.kill(leader.id);
    await five.until('the next leader', () =>
      behind.server.backend.raft.role === 'leader' ? true : undefined,
    );
    await five.clock.advance(500);
    await turns();
    expect(behind.server.backend.members()).toHaveLength(5);
    read();
    await five.outcome(five.write(behind, 'restored'));

    const { progress } = behind.server.backend.raftStatus();
    expect(Object.keys(progress as object).sort()).toEqual(['a1', 'd4', 'e5']);
  });

  it('does not re-add a removed member while the leader is applying a long command', async () => {
    const three = cluster(['a1', 'b2', 'c3'], { makeV3: () => new Counter() });
    const leader = await three.leader();
    const [follower] = await three.followers();
    await takesChanges(three, leader);

    const long = leader.server.backend.writeV3(addSlowly(200));
    await turns(10);
    const removed = leader.server.backend.removeMember(follower.id);
    const outcomes = await three.outcome(Promise.all([long, removed]));
    await three.outcome(three.write(leader, 'later'));

    expect(outcomes).toMatchObject([{ ok: true }, { ok: true }]);
    expect(leader.server.backend.members().map(({ id }) => id)).not.toContain(follower.id);
    const { progress } = leader.server.backend.raftStatus();
    expect(Object.keys(progress as object)).not.toContain(follower.id);
  });

  it("keeps a joining member's seed peers until its log includes it", async () => {
    const entries = ['a1', 'b2'].map((id, i) => memberEntry(i + 1, id));
    const identity = { clusterId: 'c1', memberId: 'e5' };
    const storage = new MemoryStorage(identity, entries, hard(1, entries.length));
    const peers: (readonly PeerAddress[])[] = [];
    const network = new MemoryNetwork();
    const newcomer = cluster(['e5'], {
      recovered: storage.recover(),
      seedPeers: ['b2', 'd4'].map((id) => ({ id, peerUrls: [`http://${id}-now:2380`] })),
      makeTransport: (events) => {
        const transport = network.join('e5', events, new MemorySnapshots());
        return Object.assign(transport, {
          setPeers: (list: readonly PeerAddress[]) => void peers.push(list),
        });
      },
    });
    await newcomer.clock.advance(1);

    expect(peers.at(-1)?.map(({ peerUrls }) => peerUrls[0])).toEqual([
      'http://a1:2380',
      'http://b2-now:2380',
      'http://d4-now:2380',
    ]);
  });

  it('notifies a removed member of its removal', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [follower] = await three.followers();
    await takesChanges(three, leader);

    const outcome = await three.outcome(leader.server.backend.removeMember(follower.id));
    await three.until('its removal', () => (follower.removed ? true : undefined));

    expect(outcome).toMatchObject({ ok: true });
    expect(leader.server.backend.isRemoved(follower.id)).toBe(true);
    expect(leader.server.backend.members()).toHaveLength(2);
  });

  it.each(['a follower', 'the leader'])(
    'removes %s under load, and each of its writes is applied or reported as not applied',
    async (who) => {
      const three = cluster();
      const leader = await three.leader();
      const [follower] = await three.followers();
      await takesChanges(three, leader);
      const leaving = who === 'the leader' ? leader : follower;
      const asked: Promise<readonly [string, WriteOutcome]>[] = [];
      const ask = (): void => {
        const key = `k${asked.length}`;
        asked.push(leaving.server.backend.write(set(key)).then((outcome) => [key, outcome]));
      };
      ask();
      await three.outcome(Promise.all(asked));

      const removing = leader.server.backend.removeMember(leaving.id);
      for (let turn = 0; !leaving.removed && turn < 1_000; turn += 1) {
        ask();
        await turns(1);
        if (turn % 50 === 49) await three.clock.advance(50);
      }
      ask();
      const outcome = await three.outcome(removing);
      const answers = await three.outcome(Promise.all(asked));
      const next = await three.leader([leaving.id]);

      expect(outcome).toMatchObject({ ok: true });
      const taken = answers.filter(([, answer]) => answer.ok).map(([key]) => key);
      const rest = answers.filter(([key]) => !taken.includes(key));
      expect(taken.length).toBeGreaterThan(0);
      expect(rest.length).toBeGreaterThan(0);
      expect(new Set(rest.map(([, answer]) => JSON.stringify(answer)))).toEqual(
        new Set(['{"ok":false,"failure":"E_RAFT_REMOVED"}']),
      );
      const { store } = next.server.backend;
      const isThere = (key: string): boolean =>
        store.get(`/1/${key}`, { recursive: false, sorted: false }).ok;
      expect(taken.filter((key) => !isThere(key))).toEqual([]);
      expect(rest.filter(([key]) => isThere(key))).toEqual([]);
    },
  );

  it.each([
    ['a peer URL that is in use', ['http://b2:2380'], { kind: 'peer-url-exists' }],
    ['too few started members', ['http://d4:2380'], { kind: 'unsafe' }],
  ])('rejects an addition because of %s', async (_what, urls, refusal) => {
    const isUnsafe = refusal.kind === 'unsafe';
    // With empty names, none of the three members counts as started.
    const three = cluster(['a1', 'b2', 'c3'], isUnsafe ? { name: '' } : {});
    const leader = await three.leader();
    if (!isUnsafe) await takesChanges(three, leader);

    const outcome = await three.outcome(leader.server.backend.addMember(urls));

    expect(outcome).toMatchObject({ ok: false, refusal });
  });
});
