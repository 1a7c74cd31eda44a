// Tests which peers a member connects to, based on its log and its seed peers.
import { ManualClock } from '@corral/kit/testing';
import type { Entry } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../../src/member/state/applier.js';
import { KnownPeers } from '../../../src/member/membership/known-peers.js';
import { publishCommand } from '../../../src/member/state/members.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { noopListener } from '../../support/applier-helpers.js';
import { memberEntry, setEntry } from '../../support/disk/entries.js';

const lingerMs = 1_000;

function publishEntry(index: number, id: string): Entry {
  const capabilities = { level: 1, version: '2.3.0' };
  const command = publishCommand({ id, name: `name-${id}`, clientUrls: [], capabilities });
  const data = encodeRequest({ session: 7, sequence: index, low: 1 }, command);
  return { index, term: 1, kind: 'command', data, change: undefined };
}

/** Creates member a1, with outdated seed addresses for a1, b2 and c3. */
function createFixture() {
  const clock = new ManualClock();
  const applier = new Applier(noopListener);
  const lingerExpiries: number[] = [];
  const peers = new KnownPeers({
    self: 'a1',
    members: applier.members,
    seeds: ['a1', 'b2', 'c3'].map((id) => ({ id, peerUrls: [`http://old-${id}:2380`] })),
    clock,
    lingerMs,
    onLingerExpired: () => void lingerExpiries.push(clock.now()),
  });
  return { clock, applier, lingerExpiries, peers };
}

const peer = (id: string, hasStarted = false, host = id) => ({
  id,
  peerUrls: [`http://${host}:2380`],
  hasStarted,
});

describe('KnownPeers', () => {
  it('uses the seed peers until this member appears in its own log', () => {
    const { applier, peers } = createFixture();
    const lists = [peers.list()];
    applier.apply(memberEntry(1, 'b2'));
    lists.push(peers.list());
    applier.apply(memberEntry(2, 'a1'));
    lists.push(peers.list());

    const [b2, c3] = [peer('b2', false, 'old-b2'), peer('c3', false, 'old-c3')];
    expect(lists).toEqual([[b2, c3], [b2, c3], [peer('b2')]]);
  });

  it('marks a peer as started once its publish entry is in the log, even if unapplied', () => {
    const { applier, peers } = createFixture();
    for (const [i, id] of ['a1', 'b2', 'c3'].entries()) applier.apply(memberEntry(i + 1, id));

    const isNew = [
      peers.scanEntries([setEntry(4, 'key', 'value')]),
      peers.scanEntries([setEntry(4, 'key', 'value'), publishEntry(5, 'b2')]),
      peers.scanEntries([publishEntry(6, 'b2')]),
    ];
    applier.apply(publishEntry(4, 'c3'));

    expect(isNew).toEqual([false, true, false]);
    expect(peers.list()).toEqual([peer('b2', true), peer('c3', true)]);
  });

  it('keeps a removed peer for lingerMs, without URLs to dial', async () => {
    const { clock, applier, lingerExpiries, peers } = createFixture();
    applier.apply(memberEntry(1, 'a1'));
    const leaving = { id: 'b2', peerUrls: [] };

    peers.onMemberRemoved('b2');
    await clock.advance(lingerMs - 1);
    expect([peers.list(), lingerExpiries]).toEqual([[leaving], []]);
    await clock.advance(1);
    expect([peers.list(), lingerExpiries]).toEqual([[], [lingerMs]]);

    peers.onMemberRemoved('b2');
    peers.close();
    expect([peers.list(), clock.pendingTimers]).toEqual([[], 0]);
  });
});
