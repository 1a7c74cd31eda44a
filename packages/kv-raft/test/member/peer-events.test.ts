// Tests what a member tells its transport and its Raft core about peers, and when it forwards
// requests to the leader.
import { describe, expect, it } from 'vitest';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { formatLevel } from '../../src/disk/format-level.js';
import { publishCommand } from '../../src/member/state/members.js';
import { Counter } from '../support/counter-machine.js';
import { entry, counterEntry, removalEntry, setEntry } from '../support/disk/entries.js';
import { MemberHarness, bootstrapEntries } from '../support/member-harness.js';
import { setCommand, runEventLoop } from '../support/test-cluster.js';

const publishEntry = {
  ...entry(4, 1),
  data: encodeRequest(
    { session: 7, sequence: 1, low: 1 },
    publishCommand({
      id: 'c3',
      name: 'c',
      clientUrls: [],
      capabilities: { level: 1, version: '' },
    }),
  ),
};
function startedPeerIds(member: MemberHarness): string[] {
  return (member.peerLists.at(-1) ?? []).filter((peer) => peer.hasStarted).map(({ id }) => id);
}

describe('peer events reported to the Raft core', () => {
  it('reports connects, disconnects and the result of sending a snapshot', async () => {
    const member = new MemberHarness();

    await member.connectPeer('b2');
    await member.disconnectPeer('b2');
    member.server.onSnapshotSent('c3', true);
    member.server.onSnapshotSent('c3', false);

    expect(member.takeCoreReports()).toEqual([
      'b2 is reachable',
      'b2 is unreachable',
      'the snapshot for c3 arrived',
      'the snapshot for c3 is lost',
    ]);
  });

  it('treats chunks of a large message as heartbeats', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    for (let i = 0; i < 40; i += 1) {
      await member.clock.advance(100);
      member.server.onPart('b2');
      await runEventLoop(2);
    }

    expect(member.server.backend.raft.leaderId).toBe('b2');
  });
});

describe("a member's updates to its transport", () => {
  it('marks a peer as started once its publish entry is in the log, even if unapplied', async () => {
    const restarted = new MemberHarness({}, [...bootstrapEntries, publishEntry]);
    const member = new MemberHarness();
    await member.becomeFollower();
    const before = startedPeerIds(member);
    await member.receiveEntries([publishEntry]);
    const peerListCount = member.peerLists.length;
    await member.receiveEntries([setEntry(5, 'key', 'x')]);

    expect([startedPeerIds(restarted), before, startedPeerIds(member)]).toEqual([
      ['c3'],
      [],
      ['c3'],
    ]);
    expect(member.peerLists).toHaveLength(peerListCount);
  });

  it('requires v3 support from peers as soon as a v3 entry is in the log', async () => {
    const restarted = new MemberHarness({ v3: new Counter() }, [
      ...bootstrapEntries,
      counterEntry(4),
    ]);
    const member = new MemberHarness({ v3: new Counter() });
    await member.becomeFollower();
    const before = [...member.requiredLevels];
    await member.receiveEntries([counterEntry(4)]);

    expect([restarted.requiredLevels, before, member.requiredLevels]).toEqual([
      [formatLevel.v3],
      [],
      [formatLevel.v3],
    ]);
  });

  it('keeps a removed peer for one election timeout, but stops dialing it', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    await member.receiveEntries([removalEntry(4, 'c3')], 4);
    const currentPeers = () =>
      member.peerLists.at(-1)?.map(({ id, peerUrls }) => `${id} ${peerUrls.join()}`);
    const peerLists = [currentPeers()];
    await member.clock.advance(999);
    peerLists.push(currentPeers());
    await member.clock.advance(1);
    peerLists.push(currentPeers());

    const withRemovedPeer = ['b2 http://b2:2380', 'c3 '];
    expect(peerLists).toEqual([withRemovedPeer, withRemovedPeer, ['b2 http://b2:2380']]);
    expect(member.removedIds).toEqual(['c3']);
  });

  it('omits the member itself from the peer list when it is removed', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    await member.receiveEntries([removalEntry(4, 'a1')], 4);

    expect(member.peerLists.at(-1)?.map(({ id }) => id)).toEqual(['b2', 'c3']);
    expect(member.removedIds).toEqual(['a1']);
  });

  it('closes the transport and cancels all timers on close', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    await member.receiveEntries([removalEntry(4, 'c3')], 4);

    await member.server.close();

    expect([member.isClosed, member.clock.pendingTimers]).toEqual([true, 0]);
  });
});

describe('a write on a follower', () => {
  it('is sent to a new leader immediately, even while the disk is blocked', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    void member.server.backend.write(setCommand('key'));
    await runEventLoop();
    const firstProposals = member.takeSent('propose');
    member.storage.hold();
    await member.receive({ kind: 'heartbeat', from: 'c3', term: 6, readRound: 0, commit: 0 });

    expect(firstProposals.map(({ to }) => to)).toEqual(['b2']);
    expect(member.takeSent('propose').map(({ to }) => to)).toEqual(['c3']);
  });

  it('is resent if the leader disconnects, but not if another peer does', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    void member.server.backend.write(setCommand('key'));
    await runEventLoop();
    const firstProposals = member.takeSent('propose');
    await member.disconnectPeer('c3');
    const afterOtherPeerDown = member.takeSent('propose');
    await member.disconnectPeer('b2');
    await member.connectPeer('b2');

    expect([
      firstProposals.length,
      afterOtherPeerDown.length,
      member.takeSent('propose').length,
    ]).toEqual([1, 0, 1]);
  });

  it('is resent after two election timeouts without a response (a read after one)', async () => {
    const member = new MemberHarness();
    await member.becomeFollower();
    const sendWriteAndRead = async (): Promise<void> => {
      void member.server.backend.write(setCommand('key'));
      void member.server.backend.readBarrier();
      await runEventLoop();
    };
    await sendWriteAndRead();
    await member.clock.advance(1);
    await sendWriteAndRead();
    const writes: number[] = [];
    const reads: number[] = [];
    for (let ms = 1; ms < 2_200; ms += 1) {
      await member.clock.advance(1);
      if (ms % 100 > 1) continue;
      await member.receive({ kind: 'heartbeat', term: 5, readRound: 0, commit: 0 });
      for (const message of member.sent.splice(0)) {
        if (message.kind === 'propose') writes.push(message.time);
        if (message.kind === 'readIndex') reads.push(message.time);
      }
    }

    expect([writes, reads]).toEqual([
      [0, 1, 2_000, 2_100],
      [0, 1, 1_000, 1_100, 2_000, 2_100],
    ]);
  });
});
