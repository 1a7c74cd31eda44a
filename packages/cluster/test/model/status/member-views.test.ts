// Tests finding members that do not run on any of the cluster's nodes, using the member lists of
// fake stores.
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { issueCertificates, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { MemberViews } from '../../../src/model/status/member-views.js';
import { v2Adapter } from '../../../src/model/ask-stores/v2-adapter.js';
import { planOf } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

const { nodes: plans } = planOf({ name: 'm', central: 3 });
const peerUrlOf = (i: number): string => `http://${plans[i]?.address}:2380`;

/** Starts a fake store and returns its URL. It serves `responses` by path, and 404 for any other path. */
async function storeWith(answers: Readonly<Record<string, unknown>>): Promise<string> {
  const { url: address } = await serve(({ url = '' }, response) => {
    const answer = answers[url];
    response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer));
  });
  return address;
}

const raft = { role: 'follower', term: 2, commit: 5, applied: 5 } as const;
const silent = { clientUrls: [], memberId: null, raft: null };
const own = [
  { id: 'a1', name: 'n1', peerURLs: [peerUrlOf(0)], clientURLs: [] },
  // n2's cloud-config advertises a custom host name, so only its ID links it to the node.
  { id: 'b2', name: 'n2', peerURLs: ['http://two.example:2380'], clientURLs: [] },
  { id: 'c3', name: 'n3', peerURLs: [peerUrlOf(2)], clientURLs: [] },
];

describe('members outside the cluster nodes', () => {
  it('lists members that match no node by address or ID, with their Raft status', async () => {
    const says = { id: 'd4', term: 2, commit: 5, lead: 'a1', raftState: 'StateFollower' };
    const there = await storeWith({ '/debug/vars': { 'raft.status': says }, '/v2/keys/': {} });
    const added = [
      { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'], clientURLs: [there] },
      // The client URL of e5 leads to a different member (d4), whose status must not be used for it.
      { id: 'e5', name: 'n5', peerURLs: ['http://127.0.0.1:2'], clientURLs: [there] },
      { id: 'f6', name: '', peerURLs: ['http://127.0.0.1:3'] },
    ];
    const url = await storeWith({
      '/v2/members': { members: [...own, ...added] },
      '/v3/cluster/member/list': { members: [{ ID: '246', peerURLs: [], isLearner: true }] },
    });
    const others = new MemberViews(systemClock, v2Adapter);
    const n1 = { clientUrls: [url], memberId: 'a1', raft };

    await others.findOthers(plans, [n1, { ...silent, memberId: 'b2' }, silent]);
    const found = await others.findOthers(plans, [n1, silent, silent]);

    expect(found.map(({ id, raft: view, learner }) => [id, view?.role, learner])).toEqual([
      ['d4', 'follower', undefined],
      ['e5', undefined, undefined],
      ['f6', undefined, true],
    ]);
  });

  it('queries a member over https if it has no other client URL', async () => {
    const says = { id: 'd4', term: 2, commit: 5, lead: 'a1', raftState: 'StateFollower' };
    const { server } = issueCertificates({ authorityName: 'a', hosts: ['d4'], now: Date.now() });
    const member = createServer(server, (_request, response) =>
      response.end(JSON.stringify({ 'raft.status': says })),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => {
      member.closeAllConnections();
      member.close();
    });
    await once(member, 'listening');
    const there = `https://127.0.0.1:${(member.address() as AddressInfo).port}`;
    const added = { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'], clientURLs: [there] };
    const url = await storeWith({ '/v2/members': { members: [...own, added] } });
    const others = new MemberViews(systemClock, v2Adapter);

    const found = await others.findOthers(plans, [
      { clientUrls: [url], memberId: 'a1', raft },
      { ...silent, memberId: 'b2' },
      silent,
    ]);

    expect(found.map((one) => [one.id, one.raft?.role])).toEqual([['d4', 'follower']]);
  });

  it('takes the member list from the most up-to-date member', async () => {
    const old = await storeWith({ '/v2/members': { members: own } });
    const added = { id: 'd4', name: 'n4', peerURLs: ['http://127.0.0.1:1'] };
    const url = await storeWith({ '/v2/members': { members: [...own, added] } });
    const others = new MemberViews(systemClock, v2Adapter);

    const found = await others.findOthers(plans, [
      { clientUrls: [old], memberId: 'a1', raft: { ...raft, applied: 4 } },
      { clientUrls: [url], memberId: 'b2', raft },
      silent,
    ]);

    expect(found).toEqual([
      { id: 'd4', name: 'n4', peerUrls: ['http://127.0.0.1:1'], clientUrls: [], raft: null },
    ]);
    expect(await others.findOthers(plans, [silent, silent, silent])).toEqual([]);
  });
});
