// Tests following the member list: removed members, learners, and external members, which run on
// none of Corral's nodes.
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { issueCertificates, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MembershipTracker } from '../../../src/model/status/membership-tracker.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';
import { createTempDir } from '../../support/temp-dir.js';

const { nodes: nodePlans } = testPlan({ name: 'm', central: 3 });
const nodePeerUrl = (i: number): string => `http://${nodePlans[i]?.address}:2380`;

/** Serves `responses` by path, and 404 for any other path. Returns the server's URL. */
async function startFakeStore(responses: Readonly<Record<string, unknown>>): Promise<string> {
  const { url: serverUrl } = await serve(({ url = '' }, response) => {
    const body = responses[url];
    response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body));
  });
  return serverUrl;
}

const raft = { role: 'follower', term: 2, commit: 5, applied: 5 } as const;
const unresponsive = { clientUrls: [], memberId: null, raft: null };
const nodeMembers = [
  { id: 'a1', name: 'n1', peerURLs: [nodePeerUrl(0)], clientURLs: [] },
  // n2 advertises a custom host name from its cloud-config, so it can be matched to its node only
  // by member ID.
  { id: 'b2', name: 'n2', peerURLs: ['http://two.example:2380'], clientURLs: [] },
  { id: 'c3', name: 'n3', peerURLs: [nodePeerUrl(2)], clientURLs: [] },
];

/** `nodes` are in the order of `nodePlans`. */
function refresh(
  tracker: MembershipTracker,
  nodes: readonly Pick<NodeStatus, 'clientUrls' | 'memberId' | 'raft'>[],
  options?: Parameters<MembershipTracker['refresh']>[1],
) {
  const queried = nodes.map((node, i) => ({ ...node, peerUrls: [], plan: nodePlans[i]! }));
  return tracker.refresh(queried, options);
}

describe("a node's member", () => {
  /** Shows `tracker` the member list of n1, the only node that responds. */
  async function report(
    tracker: MembershipTracker,
    members: readonly object[],
    options: { readonly learners?: readonly string[]; readonly raft?: NodeStatus['raft'] } = {},
  ) {
    const url = await startFakeStore({
      '/v2/members': { members },
      '/debug/member': { serves: true, learners: options.learners ?? [] },
    });
    const n1 = { clientUrls: [url], memberId: 'a1', raft: options.raft ?? raft };
    return refresh(tracker, [n1, unresponsive, unresponsive]);
  }
  const withoutN3 = nodeMembers.slice(0, 2);

  it('counts as removed only if it was listed before', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);

    await report(tracker, nodeMembers);
    await report(tracker, withoutN3);

    // n2 has never responded, so its custom host name cannot be recognized.
    expect(['n1', 'n2', 'n3'].filter((name) => tracker.isRemoved(name))).toEqual(['n3']);
  });

  it.for([
    ['nothing has changed', {}, true, false],
    ['nothing has changed, but the cache is not allowed', {}, false, true],
    ['the member has applied an entry', { raft: { ...raft, applied: 6 } }, true, true],
    ['the term has changed', { raft: { ...raft, term: 3 } }, true, true],
  ] as const)(
    'is looked up in a cached or a new list if %s',
    async ([, change, allowCached, isNew]) => {
      const tracker = new MembershipTracker(systemClock, v2Adapter);
      await report(tracker, nodeMembers);
      const url = await startFakeStore({
        '/v2/members': { members: withoutN3 },
        '/debug/member': { serves: true, learners: [] },
      });
      const n1 = { clientUrls: [url], memberId: 'a1', raft, ...change };

      await refresh(tracker, [n1, unresponsive, unresponsive], { allowCached });

      expect(tracker.isRemoved('n3')).toBe(isNew);
    },
  );

  it('is never looked up in a cached list from a member that reports no applied index', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    const raftView = { ...raft, applied: 0 };
    await report(tracker, nodeMembers, { raft: raftView });
    const url = await startFakeStore({ '/v2/members': { members: withoutN3 } });
    const n1 = { clientUrls: [url], memberId: 'a1', raft: raftView };

    await refresh(tracker, [n1, unresponsive, unresponsive], { allowCached: true });

    expect(tracker.isRemoved('n3')).toBe(true);
  });

  it('is saved as removed at the next refresh, if the first write of the file failed', async () => {
    const file = join(createTempDir(), 'missing', 'membership.json');
    const tracker = new MembershipTracker(systemClock, v2Adapter, file);
    await report(tracker, nodeMembers);
    await report(tracker, withoutN3);
    mkdirSync(dirname(file));

    await report(tracker, withoutN3);

    expect(new MembershipTracker(systemClock, v2Adapter, file).isRemoved('n3')).toBe(true);
  });

  it('stays removed if only a member with an older list responds', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    await report(tracker, nodeMembers);
    await report(tracker, withoutN3);

    await report(tracker, nodeMembers, { raft: { ...raft, role: 'candidate', applied: 4 } });

    expect(tracker.isRemoved('n3')).toBe(true);
  });

  it('stays removed if it reported its removal before any list was known', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    tracker.markRemoved('n3');

    await report(tracker, withoutN3);

    expect(tracker.isRemoved('n3')).toBe(true);
  });

  it('can be added back as a learner and promoted, even while it is down', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    await report(tracker, nodeMembers);
    await report(tracker, withoutN3);
    const members = [...withoutN3, { id: 'd4', name: '', peerURLs: [nodePeerUrl(2)] }];

    await report(tracker, members, { learners: ['d4'] });
    expect(tracker.current.nodes['n3']).toEqual({ id: 'd4', learner: true, unstarted: true });
    await report(tracker, members);
    expect(tracker.current.nodes['n3']).toEqual({ id: 'd4', unstarted: true });
  });
});

describe('a list with a lower applied index', () => {
  const withoutN3 = nodeMembers.slice(0, 2);
  const leader = { ...raft, role: 'leader' } as const;
  const newerLeader = { ...leader, term: 3, applied: 9 };

  async function startNode(
    memberId: string,
    raftView: NodeStatus['raft'],
    members: readonly object[],
  ) {
    const url = await startFakeStore({ '/v2/members': { members } });
    return { clientUrls: [url], memberId, raft: raftView };
  }

  /** Returns a tracker that has read `members` from n2 at index 9. */
  async function trackNewerList(members: readonly object[] = nodeMembers) {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    const n2 = await startNode('b2', newerLeader, members);
    await refresh(tracker, [unresponsive, n2, unresponsive]);
    return tracker;
  }

  /** Starts the member `d4`, which runs on no node, and returns its entry in the member list. */
  async function startExternalLeader(members: readonly object[]) {
    const raftStatus = { id: 'd4', term: 2, commit: 5, lead: 'd4', raftState: 'StateLeader' };
    const url = await startFakeStore({
      '/debug/vars': { 'raft.status': raftStatus },
      '/v2/keys/': {},
      '/v2/members': { members },
    });
    return { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'], clientURLs: [url] };
  }

  it.each(['leader', 'follower'] as const)('is ignored from an isolated %s', async (role) => {
    const tracker = await trackNewerList();
    const n1 = await startNode('a1', { ...raft, role }, withoutN3);

    await refresh(tracker, [n1, unresponsive, unresponsive]);

    expect(tracker.isRemoved('n3')).toBe(false);
  });

  it('is ignored from an isolated external leader', async () => {
    const tracker = await trackNewerList([...nodeMembers, await startExternalLeader(withoutN3)]);

    await refresh(tracker, [unresponsive, unresponsive, unresponsive]);

    expect(tracker.isRemoved('n3')).toBe(false);
  });

  it('is accepted from a leader that a majority follows, as after a restore', async () => {
    const tracker = await trackNewerList();
    const n1 = await startNode('a1', leader, withoutN3);

    await refresh(tracker, [n1, await startNode('b2', raft, withoutN3), unresponsive]);

    expect(tracker.isRemoved('n3')).toBe(true);
  });

  it('is accepted from a new cluster while the known one is down, as after a restore from a backup', async () => {
    const tracker = await trackNewerList();
    const restored = await startNode('e5', leader, [{ ...nodeMembers[0], id: 'e5' }]);

    await refresh(tracker, [restored, unresponsive, unresponsive]);

    const foreign = { isForeign: true };
    expect(tracker.current.nodes).toEqual({ n1: { id: 'e5' }, n2: foreign, n3: foreign });
    // Their data may be the only good copy, so they must be able to start.
    expect(tracker.isRemoved('n2')).toBe(false);
  });

  it('is kept if a node forms a cluster of its own, even with a higher index', async () => {
    const tracker = await trackNewerList();
    const alone = [{ ...nodeMembers[0], id: 'e5' }];
    const n1 = await startNode('e5', { ...leader, applied: 99 }, alone);

    await refresh(tracker, [n1, await startNode('b2', newerLeader, nodeMembers), unresponsive]);

    expect(tracker.current.nodes).toEqual({
      n1: { isForeign: true },
      n2: { id: 'b2' },
      n3: { id: 'c3' },
    });
    expect(tracker.current.others).toMatchObject([{ id: 'a1' }]);
  });

  it('is accepted from a majority that includes an external member', async () => {
    const tracker = await trackNewerList([...nodeMembers, await startExternalLeader(withoutN3)]);
    const n1 = await startNode('a1', raft, withoutN3);

    await refresh(tracker, [n1, await startNode('b2', raft, withoutN3), unresponsive]);

    expect(tracker.isRemoved('n3')).toBe(true);
  });

  it('is ignored if a newer list arrives while it is being read', async () => {
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    const n2 = await startNode('b2', newerLeader, nodeMembers);
    const { url } = await serve((_request, response) => {
      void refresh(tracker, [unresponsive, n2, unresponsive]).then(() =>
        response.end(JSON.stringify({ members: withoutN3 })),
      );
    });

    await refresh(tracker, [
      { clientUrls: [url], memberId: 'a1', raft: leader },
      { clientUrls: [url], memberId: 'b2', raft },
      unresponsive,
    ]);

    expect(tracker.current.nodes['n3']).toEqual({ id: 'c3' });
  });
});

describe('external members', () => {
  it('lists members that match no node by address or ID, with their Raft status', async () => {
    const raftStatus = { id: 'd4', term: 2, commit: 5, lead: 'a1', raftState: 'StateFollower' };
    const externalUrl = await startFakeStore({
      '/debug/vars': { 'raft.status': raftStatus },
      '/v2/keys/': {},
    });
    const addedMembers = [
      { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'], clientURLs: [externalUrl] },
      // Member `e5` advertises the client URL of `d4`, but must not be given `d4`'s status.
      { id: 'e5', name: 'n5', peerURLs: ['http://127.0.0.1:2'], clientURLs: [externalUrl] },
      { id: 'f6', name: '', peerURLs: ['http://127.0.0.1:3'] },
    ];
    const url = await startFakeStore({
      '/v2/members': { members: [...nodeMembers, ...addedMembers] },
      '/v3/cluster/member/list': { members: [{ ID: '246', peerURLs: [], isLearner: true }] },
    });
    const tracker = new MembershipTracker(systemClock, v2Adapter);
    const n1 = { clientUrls: [url], memberId: 'a1', raft };

    await refresh(tracker, [n1, { ...unresponsive, memberId: 'b2' }, unresponsive]);
    const externalMembers = await refresh(tracker, [n1, unresponsive, unresponsive]);

    expect(
      externalMembers.map(({ id, raft: raftView, learner }) => [id, raftView?.role, learner]),
    ).toEqual([
      ['d4', 'follower', undefined],
      ['e5', undefined, undefined],
      ['f6', undefined, true],
    ]);
  });

  it('queries a member over https if it has no other client URL', async () => {
    const raftStatus = { id: 'd4', term: 2, commit: 5, lead: 'a1', raftState: 'StateFollower' };
    const { server } = issueCertificates({ authorityName: 'a', hosts: ['d4'], now: Date.now() });
    const member = createServer(server, (_request, response) =>
      response.end(JSON.stringify({ 'raft.status': raftStatus })),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => {
      member.closeAllConnections();
      member.close();
    });
    await once(member, 'listening');
    const externalUrl = `https://127.0.0.1:${(member.address() as AddressInfo).port}`;
    const addedMember = {
      id: 'd4',
      name: 'n4',
      peerURLs: ['http://127.0.0.1:1'],
      clientURLs: [externalUrl],
    };
    const url = await startFakeStore({ '/v2/members': { members: [...nodeMembers, addedMember] } });
    const tracker = new MembershipTracker(systemClock, v2Adapter);

    const externalMembers = await refresh(tracker, [
      { clientUrls: [url], memberId: 'a1', raft },
      { ...unresponsive, memberId: 'b2' },
      unresponsive,
    ]);

    expect(externalMembers.map((external) => [external.id, external.raft?.role])).toEqual([
      ['d4', 'follower'],
    ]);
  });

  it('takes the member list from the most up-to-date member', async () => {
    const staleUrl = await startFakeStore({ '/v2/members': { members: nodeMembers } });
    const addedMember = { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'] };
    const url = await startFakeStore({ '/v2/members': { members: [...nodeMembers, addedMember] } });
    const tracker = new MembershipTracker(systemClock, v2Adapter);

    const externalMembers = await refresh(tracker, [
      { clientUrls: [staleUrl], memberId: 'a1', raft: { ...raft, applied: 4 } },
      { clientUrls: [url], memberId: 'b2', raft },
      unresponsive,
    ]);

    expect(externalMembers).toEqual([
      { id: 'd4', name: 'n4', peerUrls: ['http://127.0.0.1:1'], clientUrls: [], raft: null },
    ]);
    expect(
      await refresh(tracker, [unresponsive, unresponsive, unresponsive]),
      'the last list, while no member responds',
    ).toEqual(externalMembers);
  });
});
