import { describe, expect, it } from 'vitest';
import { sendRawRequest, get, listMembers } from '../../../support/api/exchange.js';
import type { RawResponse, ListedMember } from '../../../support/api/exchange.js';
import { sharedMember, startSingleMember } from '../../../support/member.js';

// --strict-reconfig-check rejects membership changes that would cost the shared single-member
// cluster its quorum.
const member = sharedMember(['--strict-reconfig-check']);

function send(method: string, path: string, body: string | Buffer): Promise<RawResponse> {
  const headers = { 'Content-Type': 'application/json' };
  return sendRawRequest(member.url, { method, path, headers, body });
}

describe('the members API', () => {
  it('lists the members and the leader with exactly four fields each', async () => {
    const expectedMember = {
      id: member.memberId,
      name: 'one',
      peerURLs: ['http://127.0.0.1:2380'],
      clientURLs: ['http://127.0.0.1:2379'],
    };

    const listed = await get(member.url, '/v2/members');
    const leader = await get(member.url, '/v2/members/leader');

    expect(listed.body).toBe(`{"members":[${JSON.stringify(expectedMember)}]}\n`);
    expect(leader.body).toBe(`${JSON.stringify(expectedMember)}\n`);
    expect(listed.headers['x-etcd-cluster-id']).toBe(member.clusterId);
  });

  it("updates a member's peer URLs and sorts them", async () => {
    const path = `/v2/members/${member.memberId}`;
    const body = '{"peerURLs":["http://127.0.0.1:2382","http://127.0.0.1:2381"]}';

    const response = await send('PUT', path, body);
    const updated = await listMembers(member.url);
    await send('PUT', path, '{"peerURLs":["http://127.0.0.1:2380"]}');

    expect([response.status, response.body]).toEqual([204, '']);
    expect(updated[0]?.peerURLs).toEqual(['http://127.0.0.1:2381', 'http://127.0.0.1:2382']);
  });

  it('rejects a JSON body over 1 MiB with 413 and keeps serving', async () => {
    const largestBody = `{"peerURLs":[]}${' '.repeat(1024 * 1024 - 15)}`;

    const tooLarge = await send('POST', '/v2/members', `${largestBody} `);
    const largest = await send('POST', '/v2/members', largestBody);

    expect(tooLarge.status).toBe(413);
    expect(tooLarge.body).toBe('{"message":"the body is larger than 1048576 bytes"}');
    expect(largest.status).toBe(400);
    expect(await listMembers(member.url)).toHaveLength(1);
  });

  it.each([
    [
      'a string instead of a list',
      '{"peerURLs":"http://127.0.0.1:1"}',
      /"peerURLs" must be a list of strings/,
    ],
    ['numbers', '{"peerURLs":[7]}', /"peerURLs" must be a list of strings/],
    ['two URLs in one string', '{"peerURLs":["http://a:1,http://b:2"]}', /does not have the form/],
    ['an out-of-range port', '{"peerURLs":["http://127.0.0.1:70000"]}', /port above 65535/],
    ['a truncated body', '{"peerURLs":[', /unexpected end of JSON/],
  ])('rejects %s with 400', async (_label, body, messagePattern) => {
    const response = await send('POST', '/v2/members', body);

    expect(response.status).toBe(400);
    expect((JSON.parse(response.body) as { message: string }).message).toMatch(messagePattern);
    expect(await listMembers(member.url)).toHaveLength(1);
  });

  it("rejects a new member with an existing member's peer URL with 409", async () => {
    const response = await send('POST', '/v2/members', '{"peerURLs":["http://127.0.0.1:2380"]}');

    expect([response.status, response.body]).toEqual([
      409,
      '{"message":"etcdserver: peerURL exists"}',
    ]);
  });

  it('rejects the removal of the only member and says why', async () => {
    const response = await sendRawRequest(member.url, {
      method: 'DELETE',
      path: `/v2/members/${member.memberId}`,
    });

    expect(response.status).toBe(500);
    expect(response.body).toContain('not enough started members');
    expect(await listMembers(member.url)).toHaveLength(1);
  });
});

describe('a cluster without --strict-reconfig-check', () => {
  it('adds an unstarted member with status 201, no name and no client URLs', async () => {
    await using lenient = await startSingleMember(['--listen-peer-urls', 'http://127.0.0.1:0']);
    const headers = { 'Content-Type': 'application/json' };
    const path = '/v2/members';
    const body = '{"peerURLs":["http://127.0.0.1:9"],"name":"ignored"}';

    // Adding the member costs the cluster its quorum, because both members are then needed and the
    // new one is not running.
    const added = await sendRawRequest(lenient.url, { method: 'POST', path, headers, body });
    const { id } = JSON.parse(added.body) as ListedMember;
    const unknownRemoval = await sendRawRequest(lenient.url, {
      method: 'DELETE',
      path: `${path}/00abc`,
    });

    expect(added.status).toBe(201);
    expect(added.body).toBe(
      `{"id":"${id}","name":"","peerURLs":["http://127.0.0.1:9"],"clientURLs":[]}\n`,
    );
    expect([unknownRemoval.status, unknownRemoval.body]).toEqual([
      404,
      '{"message":"No such member: abc"}',
    ]);
  });
});
