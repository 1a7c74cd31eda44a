// Tests finding external members, which belong to the etcd cluster but run on none of Corral's nodes.
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { issueCertificates, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemberPoller } from '../../../src/model/status/member-poller.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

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
    const poller = new MemberPoller(systemClock, v2Adapter);
    const n1 = { clientUrls: [url], memberId: 'a1', raft };

    await poller.findExternalMembers(nodePlans, [
      n1,
      { ...unresponsive, memberId: 'b2' },
      unresponsive,
    ]);
    const externalMembers = await poller.findExternalMembers(nodePlans, [
      n1,
      unresponsive,
      unresponsive,
    ]);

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
    const poller = new MemberPoller(systemClock, v2Adapter);

    const externalMembers = await poller.findExternalMembers(nodePlans, [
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
    const poller = new MemberPoller(systemClock, v2Adapter);

    const externalMembers = await poller.findExternalMembers(nodePlans, [
      { clientUrls: [staleUrl], memberId: 'a1', raft: { ...raft, applied: 4 } },
      { clientUrls: [url], memberId: 'b2', raft },
      unresponsive,
    ]);

    expect(externalMembers).toEqual([
      { id: 'd4', name: 'n4', peerUrls: ['http://127.0.0.1:1'], clientUrls: [], raft: null },
    ]);
    expect(
      await poller.findExternalMembers(nodePlans, [unresponsive, unresponsive, unresponsive]),
    ).toEqual([]);
  });
});
