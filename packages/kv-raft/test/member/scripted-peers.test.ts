// Tests a single member whose peers are scripted: request timeouts, the effects of leader changes,
// snapshots and disk failures, and shutdown.
import { describe, expect, it } from 'vitest';
import { formatLevel } from '../../src/disk/format-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { Applier } from '../../src/member/state/applier.js';
import { Counter, addCommand } from '../support/counter-machine.js';
import { noopListener, takeSnapshot } from '../support/applier-helpers.js';
import { counterEntry, removalEntry, setEntry } from '../support/disk/entries.js';
import { MemberHarness, bootstrapEntries } from '../support/member-harness.js';
import { startCluster, setCommand, runEventLoop } from '../support/test-cluster.js';

/** Runs the event loop, then returns the promise's value, or 'pending' if it has not resolved. */
async function peek<T>(promise: Promise<T>): Promise<T | 'pending'> {
  await runEventLoop();
  return Promise.race([promise, Promise.resolve('pending' as const)]);
}

const appendAck = { kind: 'appendReply', accepted: true, hintIndex: 0, hintTerm: 0 } as const;

describe('a client request', () => {
  it('times out after five seconds plus two election timeouts', async () => {
    const member = new MemberHarness({ strictReconfigCheck: false });
    const { backend } = member.server;
    const completions: string[] = [];
    const sendRequests = (): void => {
      const requests = {
        write: backend.write(setCommand('key')),
        read: backend.readBarrier(),
        change: backend.removeMember('c3'),
      };
      for (const [kind, outcome] of Object.entries(requests)) {
        void outcome.then(() => completions.push(`${member.clock.now()}: ${kind}`));
      }
    };
    sendRequests();
    await member.clock.advance(1);
    sendRequests();
    await member.clock.advance(99);
    for (let tick = 0; tick < 75; tick += 1) {
      await member.clock.advance(100);
      await runEventLoop(2);
    }

    const kinds = ['change', 'read', 'write'];
    expect(completions.sort()).toEqual([
      ...kinds.map((kind) => `7000: ${kind}`),
      ...kinds.map((kind) => `7100: ${kind}`),
    ]);
  });

  it('is resent after a "not-leader" rejection, at the next tick or leader change', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    void member.server.backend.write(setCommand('key'));
    await runEventLoop();
    member.takeSent('propose');
    const rejection = { kind: 'proposalRefused', requestIds: [1], reason: 'not-leader' } as const;
    member.server.onHostMessage('b2', rejection);
    await runEventLoop();
    const resentImmediately = member.takeSent('propose').length;
    await member.clock.advance(100);
    await runEventLoop();

    const resentAtTick = member.takeSent('propose').length;
    member.server.onHostMessage('b2', rejection);
    await member.receive({ kind: 'heartbeat', from: 'c3', term: 6, readRound: 0, commit: 0 });

    expect([resentImmediately, resentAtTick]).toEqual([0, 1]);
    expect(member.takeSent('propose').map(({ to }) => to)).toEqual(['c3']);
  });

  it.each(['this member', 'another member'])(
    'is submitted only once if it is queued during an election that %s wins',
    async (newLeader) => {
      const member = new MemberHarness();
      await member.becomeFollower();
      await member.receive({ kind: 'timeoutNow', term: 5 });
      const pending = member.server.backend.write(setCommand('key'));
      await runEventLoop();
      if (newLeader === 'this member') {
        await member.receive({ kind: 'voteReply', term: 6, preVote: false, granted: true });
        await member.receive({ ...appendAck, term: 6, index: 4 });
      } else {
        await member.receive({ kind: 'heartbeat', term: 7, readRound: 0, commit: 0 });
      }

      const isTestWrite = (data: Uint8Array): boolean => String(data).includes('/1/key');
      // A submission is a message to the new leader, or a log entry if this member became the leader.
      const submissions = member.sent.flatMap<unknown>((message) => {
        if (message.kind === 'propose') return message.commands.some(isTestWrite) ? [message] : [];
        const entries = message.kind === 'append' ? message.entries : [];
        return entries.filter(({ data }) => isTestWrite(data)).map(({ index }) => index);
      });
      expect(new Set(submissions).size).toBe(1);
      expect(await peek(pending)).toBe('pending');
    },
  );

  it("is not completed by another member's request with the same sequence number", async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    const pending = member.server.backend.write(setCommand('key'));
    await member.receiveEntries([setEntry(4, 'other', 'x', { sequence: 1 })], 4);

    expect(member.server.backend.raft.appliedIndex).toBe(4);
    expect(await peek(pending)).toBe('pending');
  });

  it('fails when a peer reports that this member was removed', async () => {
    const member = new MemberHarness();
    const pending = member.server.backend.write(setCommand('key'));

    member.server.onRemoved();

    expect(await peek(pending)).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
  });
});

describe('a forwarded request on the leader', () => {
  async function startLeader(): Promise<MemberHarness> {
    const member = new MemberHarness();
    await member.becomeLeader();
    await member.receive({ ...appendAck, term: 6, index: bootstrapEntries.length + 1 });
    member.takeSent('append');
    return member;
  }

  it('is handled without waiting for a tick if it is a read', async () => {
    const member = await startLeader();

    member.server.onHostMessage('b2', { kind: 'readIndex', round: 7 });
    await runEventLoop();
    const [heartbeat] = member.takeSent('heartbeat');
    await member.receive({ kind: 'heartbeatReply', term: 6, readRound: heartbeat?.readRound ?? 0 });

    expect(member.takeSent('readIndexAnswer')).toMatchObject([{ to: 'b2', round: 7 }]);
  });

  it.each(['propose', 'handOn'] as const)(
    'is appended without waiting for a tick if it is a write in a "%s" message',
    async (kind) => {
      const member = await startLeader();
      const command = encodeRequest({ session: 9, sequence: 1, low: 1 }, setCommand('key'));

      member.server.onHostMessage('b2', { kind, commands: [command] });
      await runEventLoop();

      const entries = member.takeSent('append').flatMap((append) => append.entries);
      expect(entries.map(({ data }) => data)).toContainEqual(command);
    },
  );

  it('is handled without waiting for a tick if it is a membership change', async () => {
    const member = await startLeader();
    const unknownMemberRemoval = {
      kind: 'remove',
      id: 'd4',
      peerUrls: [],
      session: 9,
      sequence: 3,
    };
    const change = Buffer.from(JSON.stringify(unknownMemberRemoval));

    member.server.onHostMessage('b2', { kind: 'proposeChange', requestId: 3, change });
    await runEventLoop();

    expect(member.takeSent('changeAnswer')).toMatchObject([
      { to: 'b2', error: { code: 'not-found' } },
    ]);
  });
});

describe('a member during leadership changes', () => {
  it("fails its peers' pending ReadIndex requests when it steps down", async () => {
    const member = new MemberHarness();
    await member.becomeLeader();
    member.server.onHostMessage('c3', { kind: 'readIndex', round: 9 });
    await runEventLoop();
    const before = member.takeSent('readIndexAnswer');
    await member.receive({ kind: 'heartbeat', term: 9, readRound: 0, commit: 0 });

    expect(before).toEqual([]);
    expect(member.takeSent('readIndexAnswer')).toMatchObject([
      { to: 'c3', round: 9, index: undefined },
    ]);
  });

  it('keeps a v3 read pending in etcd mode, and fails it once a new leader is elected', async () => {
    const member = new MemberHarness({ failover: 'etcd' });
    await member.becomeFollower(5);
    await member.becomeFollower(6);
    const pending = member.server.backend.readBarrierV3();
    await runEventLoop();
    for (let tick = 0; tick < 25; tick += 1) {
      await member.clock.advance(100);
      await runEventLoop(2);
    }
    const { leaderId } = member.server.backend.raft;
    const whileLeaderless = await peek(pending);
    await member.becomeFollower(9);

    expect([leaderId, whileLeaderless]).toEqual([undefined, 'pending']);
    expect(await peek(pending)).toEqual({ ok: false, failure: 'E_RAFT_LEADER_CHANGED' });
  });

  it('resets the follower statistics on reelection', async () => {
    const member = new MemberHarness();
    const counts = () =>
      member.server.backend.followerStats().map((follower) => follower.counts.success);
    await member.becomeLeader(5);
    await member.receive({ ...appendAck, term: 6, index: 4 });
    const firstTermCounts = counts();
    await member.becomeLeader(9);

    expect([firstTermCounts, counts()]).toEqual([
      [1, 0],
      [0, 0],
    ]);
  });

  it('rejects v3 commands as a new leader until it has applied the earlier entries', async () => {
    const member = new MemberHarness({ v3: new Counter() });
    const { backend } = member.server;
    const writeV3 = () => peek(backend.writeV3(addCommand(1)));
    await member.becomeLeader();
    const beforeApply = await writeV3();
    await member.receive({ ...appendAck, term: 6, index: 4 });

    expect(beforeApply).toMatchObject({ ok: false, failure: 'E_V3_MEMBERS' });
    expect(await writeV3()).toBe('pending');
  });

  it('rejects v3 commands while a v2-only peer is connected', async () => {
    const member = new MemberHarness({ v3: new Counter() });
    const writeV3 = () => peek(member.server.backend.writeV3(addCommand(1)));
    await member.becomeLeader();
    await member.receive({ ...appendAck, term: 6, index: 4 });
    await member.connectPeer('b2', formatLevel.v2);
    const whileConnected = await writeV3();
    await member.disconnectPeer('b2');

    expect(whileConnected).toMatchObject({
      ok: false,
      message: expect.stringContaining('b2') as string,
    });
    expect(await writeV3()).toBe('pending');
  });

  it('rejects v3 commands if the leader itself supports only v2', async () => {
    const member = new MemberHarness();
    await member.becomeLeader();
    await member.connectPeer('b2', formatLevel.learners);
    await member.connectPeer('c3', formatLevel.learners);

    const outcome = await peek(member.server.backend.writeV3(addCommand(1)));

    expect(outcome).toMatchObject({ ok: false, message: expect.stringContaining('a1') as string });
  });

  it('appends its batched proposals before it transfers leadership', async () => {
    const member = new MemberHarness();
    await member.becomeLeader();
    await member.receive({ ...appendAck, term: 6, index: 4 });
    member.storage.hold();
    void member.server.backend.write(setCommand('first'));
    await runEventLoop();
    void member.server.backend.write(setCommand('second'));
    await runEventLoop();
    const before = member
      .takeSent('append')
      .flatMap(({ entries }) => entries.map(({ index }) => index));

    void member.server.handOver(100);
    await runEventLoop();

    const after = member
      .takeSent('append')
      .flatMap(({ entries }) => entries.map(({ index }) => index));
    expect(before).toContain(7);
    expect(after).toEqual([8]);
  });

  it.each([
    ['quick', 'b2'],
    ['etcd', 'c3'],
  ] as const)('with failover mode %s transfers leadership to %s', async (failover, target) => {
    const member = new MemberHarness({ failover });
    await member.connectPeer('c3');
    await member.clock.advance(10);
    await member.becomeLeader();
    await member.receive({ ...appendAck, term: 6, index: 4 });
    // Both followers acknowledge the entire log, including the cluster version and the leader's
    // name (entries 5 and 6).
    for (const from of ['b2', 'c3'])
      await member.receive({ ...appendAck, term: 6, index: 6, from });
    member.takeSent('timeoutNow');

    void member.server.handOver(100);
    await runEventLoop();

    expect(member.takeSent('timeoutNow').map(({ to }) => to)).toEqual([target]);
  });
});

describe('a starting member', () => {
  it('immediately becomes leader and publishes its name if it is the only member', async () => {
    const cluster = startCluster(['a1']);
    const { server } = cluster.member('a1');
    const before = server.backend.isPublished;
    await runEventLoop();

    expect([before, server.backend.isPublished]).toEqual([false, true]);
    expect([server.backend.raft.leaderId, cluster.clock.now()]).toEqual(['a1', 0]);
    expect(server.clusterId).toBe('c1');
  });

  it('proposes its name and client URLs, and nothing else, once it knows a leader', async () => {
    const entries = [...bootstrapEntries, { ...setEntry(4, 'key', 'x'), term: 5 }];
    const member = new MemberHarness({}, entries, 4);
    await member.becomeFollower();

    const proposed = member.takeSent('propose').flatMap(({ commands }) => commands.map(String));

    expect(proposed).toEqual([expect.stringContaining('name-a1')]);
  });

  it('campaigns before the election timeout only once, not at every tick', async () => {
    const member = new MemberHarness();
    await member.connectPeer('b2');
    const initialRequests = member.takeSent('voteRequest').length;
    for (let tick = 0; tick < 5; tick += 1) {
      await member.clock.advance(100);
      await runEventLoop(2);
    }

    expect(initialRequests).toBeGreaterThan(0);
    expect(member.takeSent('voteRequest')).toEqual([]);
  });

  it('does not campaign if it is already stopping', async () => {
    const member = new MemberHarness();
    await member.server.handOver(100);
    await member.connectPeer('b2');

    expect(member.takeSent('voteRequest')).toEqual([]);
  });

  it.each([
    ['a large', 5 * 1024 * 1024, 0],
    ['a small', 100, 1],
  ])(
    'that recovered from %s snapshot (%i bytes) takes %i new ones after three small entries',
    async (_, bytes, expectedSnapshots) => {
      const source = new Applier(noopListener);
      for (const entry of bootstrapEntries) source.apply(entry);
      const snapshot = { meta: source.snapshotMeta, chunks: takeSnapshot(source), bytes };
      const identity = { clusterId: 'c1', memberId: 'a1' };
      const hardState = { term: 1, vote: undefined, commit: 3 };
      const recovered = { identity, hardState, snapshot, entries: [] };
      const member = new MemberHarness({ recovered, snapshotCount: 2 });
      await member.becomeFollower();
      await member.receiveEntries(
        [4, 5].map((index) => setEntry(index, 'key', 'x')),
        5,
      );
      const afterTwoEntries = member.storage.committedSnapshots.length;
      await member.receiveEntries([setEntry(6, 'key', 'x')], 6);

      expect([afterTwoEntries, member.storage.committedSnapshots.length]).toEqual([
        0,
        expectedSnapshots,
      ]);
    },
  );
});

describe('a snapshot from the leader', () => {
  /** Installs a snapshot in which c3 has been removed and v3 data has been written. */
  async function installLeaderSnapshot(member: MemberHarness): Promise<void> {
    const source = new Applier(noopListener, { v3: new Counter() });
    for (const entry of [...bootstrapEntries, counterEntry(4), removalEntry(5, 'c3')])
      source.apply(entry);
    const meta = source.snapshotMeta;
    const writer = await member.storage.createSnapshot(meta);
    for (const chunk of takeSnapshot(source)) await writer.write(chunk);
    await writer.finish();
    member.server.onSnapshot('b2', { kind: 'snapshot', from: 'b2', to: 'a1', term: 5, meta });
    await runEventLoop();
  }

  it('updates the peers, the removed members and the required entry level', async () => {
    const member = new MemberHarness({ v3: new Counter() });
    await member.becomeFollower();
    await installLeaderSnapshot(member);

    expect(member.peerLists.at(-1)?.map(({ id }) => id)).toEqual(['b2']);
    expect([member.removedIds, member.requiredLevels]).toEqual([['c3'], [formatLevel.v3]]);
  });

  it('may contain a pending write, so a later removal reports its outcome as unknown', async () => {
    const member = new MemberHarness({ v3: new Counter() });
    await member.becomeFollower();
    const pending = member.server.backend.write(setCommand('key'));
    await installLeaderSnapshot(member);
    await member.receive({
      kind: 'append',
      term: 5,
      prevIndex: 5,
      prevTerm: 1,
      entries: [{ ...removalEntry(6, 'a1'), term: 5 }],
      commit: 6,
    });

    expect(member.server.backend.isRemoved('a1')).toBe(true);
    expect(await peek(pending)).toEqual({ ok: false, failure: 'E_RAFT_STOPPED' });
  });

  it('fails a pending request to remove a member that it shows as already removed', async () => {
    const member = new MemberHarness({ v3: new Counter(), strictReconfigCheck: false });
    await member.becomeFollower();
    const pending = member.server.backend.removeMember('c3');
    await runEventLoop();
    const error = { code: 'removed', message: '{"kind":"removed"}' };
    member.server.onHostMessage('b2', { kind: 'changeAnswer', requestId: 1, error });
    const before = await peek(pending);
    await installLeaderSnapshot(member);

    expect([before, await peek(pending)]).toEqual([
      'pending',
      { ok: false, refusal: { kind: 'removed' } },
    ]);
  });
});

describe('a disk failure reported in the background', () => {
  it('stops the member, which reports the first error and no longer votes', async () => {
    const member = new MemberHarness();
    const error = new Error('EIO');
    member.storage.reportFailure(error);
    member.storage.reportFailure(new Error('again'));
    await member.receive({
      kind: 'voteRequest',
      term: 9,
      preVote: false,
      lastIndex: 9,
      lastTerm: 8,
      transfer: false,
    });

    expect(member.fatalErrors).toEqual([error]);
    expect(member.takeSent('voteReply')).toEqual([]);
  });

  it('is ignored after the member has closed', async () => {
    const member = new MemberHarness();
    await member.server.close();

    member.storage.reportFailure(new Error('EIO'));

    expect(member.fatalErrors).toEqual([]);
  });
});

it('close() waits for a snapshot that is being written', async () => {
  const member = new MemberHarness({ snapshotCount: 3 });
  let resume = (): void => undefined;
  member.storage.beforeSnapshot = () => new Promise((resolve) => (resume = resolve));
  await member.becomeFollower();
  await member.receiveEntries([setEntry(4, 'key', 'x')], 4);

  const closed = member.server.close().then(() => 'closed');
  const whileWriting = await peek(closed);
  resume();

  expect([whileWriting, await peek(closed)]).toEqual(['pending', 'closed']);
});
