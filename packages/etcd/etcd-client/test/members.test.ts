// Tests the members API client, and the peer port's member list with its 64-bit IDs.
import { connectionRefusedUrl } from '@corral/kit/testing';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fetchCluster, parseMembers, renderMembers } from '../src/peer-info.js';
import { createClient } from './support/clients.js';
import { fakeMember, fakeTcp, sendJson } from './support/fakes.js';
import type { FakeMember } from './support/fakes.js';

const identityDialMap = (host: string): string => host;
const n1 = { id: 'ade526', name: 'n1', peerURLs: ['http://p1'], clientURLs: ['http://c1'] };

describe('MembersApi', () => {
  it('lists the members with their published attributes', async () => {
    const member = await fakeMember((response) =>
      sendJson(response, 200, { members: [n1, { id: 'b', name: '', peerURLs: ['http://p2'] }] }),
    );

    expect(await createClient([member.url]).members.list()).toEqual([
      { id: 'ade526', name: 'n1', peerUrls: ['http://p1'], clientUrls: ['http://c1'] },
      { id: 'b', name: '', peerUrls: ['http://p2'], clientUrls: [] },
    ]);
  });

  it('adds a member, and updates and removes it by ID', async () => {
    const member = await fakeMember((response, { method }) =>
      method === 'POST' ? sendJson(response, 201, n1) : response.writeHead(204).end(),
    );
    const { members } = createClient([member.url]);

    const added = await members.add(['http://p1']);
    await members.update('ade526', ['http://p9']);
    await members.remove('ade526');

    expect(added.id).toBe('ade526');
    expect(member.requests).toEqual([
      { method: 'POST', path: '/v2/members', body: '{"peerURLs":["http://p1"]}' },
      { method: 'PUT', path: '/v2/members/ade526', body: '{"peerURLs":["http://p9"]}' },
      { method: 'DELETE', path: '/v2/members/ade526', body: '' },
    ]);
  });

  it("reports a rejection with the server's reason", async () => {
    const member = await fakeMember((response) =>
      sendJson(response, 409, { message: 'peerURL exists' }),
    );

    const added = createClient([member.url]).members.add(['http://p1']);

    await expect(added).rejects.toMatchObject({
      code: 'E_MEMBER_REFUSED',
      details: { status: 409, message: 'peerURL exists' },
    });
  });

  it('reports an unknown outcome when a change times out on the server', async () => {
    const member = await fakeMember((response) =>
      sendJson(response, 500, { message: 'request timed out' }),
    );

    const removed = createClient([member.url]).members.remove('a');

    await expect(removed).rejects.toMatchObject({ code: 'E_UNKNOWN_OUTCOME' });
  });

  it('gets the leader from the first endpoint that knows it', async () => {
    const frozen = await fakeTcp(() => undefined);
    const electing = await fakeMember((response) =>
      sendJson(response, 503, { message: 'During election' }),
    );
    const informed = await fakeMember((response) => sendJson(response, 200, n1));

    const leader = await createClient([frozen.url, electing.url, informed.url], {
      timeoutMs: 2_000,
    }).members.leader();

    expect(leader?.name).toBe('n1');
    expect(await createClient([electing.url], { rounds: 2 }).members.leader()).toBeUndefined();
  });
});

describe('the member list on the peer port', () => {
  const body =
    '[{"id":18446744073709551615,"peerURLs":["http://b","http://a"],"name":"n1","clientURLs":["http://c"]},' +
    '{"id": 9007199254740993,"peerURLs":["http://d"],"name":"\\"id\\":7"}]';

  const fakePeer = (text: string, id: string | undefined): Promise<FakeMember> =>
    fakeMember((response) => {
      if (id !== undefined) response.setHeader('X-Etcd-Cluster-ID', id);
      response.end(text);
    });

  it('parses IDs above 2^53 without losing precision', () => {
    expect(parseMembers(body)).toEqual([
      {
        id: 'ffffffffffffffff',
        name: 'n1',
        peerUrls: ['http://a', 'http://b'],
        clientUrls: ['http://c'],
      },
      { id: '20000000000001', name: '"id":7', peerUrls: ['http://d'], clientUrls: [] },
    ]);
  });

  it('round-trips any ID and name', async () => {
    // `fc.webUrl()` takes seconds to set up, and generates no characters that JSON must escape.
    const url = fc.string({ size: 'medium' }).map((rest) => `http://${rest}`);
    const member = fc.record({
      id: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map((id) => id.toString(16)),
      name: fc.string(),
      peerUrls: fc.array(url).map((urls) => urls.sort()),
      clientUrls: fc.array(url),
    });
    await fc.assert(
      fc.property(fc.array(member), (members) => {
        expect(parseMembers(renderMembers(members))).toEqual(members);
      }),
    );
  });

  it('queries the peers in order until one returns a cluster', async () => {
    const peers = [
      await connectionRefusedUrl(),
      (await fakePeer(body, undefined)).url,
      (await fakePeer(body, 'no hex')).url,
      (await fakePeer('[]', 'abc')).url,
      (await fakePeer('<html>', 'abc')).url,
      (await fakePeer('{"members":[]}', 'abc')).url,
      (await fakeMember((response) => response.socket?.destroy())).url,
      (await fakeTcp(() => undefined)).url,
      (await fakePeer(body, 'b5dcd11575fe1d3d')).url,
    ];

    const cluster = await fetchCluster(peers, { timeoutMs: 500, dialMap: identityDialMap });

    expect(cluster?.clusterId).toBe('b5dcd11575fe1d3d');
    expect(cluster?.members.map((member) => member.id)).toEqual([
      'ffffffffffffffff',
      '20000000000001',
    ]);
  });

  it('returns undefined if no peer responds or the signal aborts', async () => {
    const frozen = await fakeTcp(() => undefined);
    const controller = new AbortController();
    const options = { timeoutMs: 60_000, dialMap: identityDialMap, signal: controller.signal };
    const pending = fetchCluster([frozen.url, frozen.url], options);

    controller.abort();

    expect(await pending).toBeUndefined();
    expect(
      await fetchCluster([await connectionRefusedUrl()], {
        timeoutMs: 500,
        dialMap: identityDialMap,
      }),
    ).toBeUndefined();
  });
});
