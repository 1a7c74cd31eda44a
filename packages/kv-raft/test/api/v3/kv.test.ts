// The KV service over gRPC, on a real member's client port, alongside the v2 API.
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendForm, get, parseV2Response } from '../../support/api/exchange.js';
import { sharedMember } from '../../support/member.js';
import { V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3']);
let client: V3Client;

beforeAll(() => {
  client = new V3Client(member.url);
});
afterAll(() => client[Symbol.dispose]());

async function captureError(call: Promise<unknown>): Promise<unknown> {
  const error = await call.then(
    () => 'no error',
    (rejection: unknown) => rejection,
  );
  if (!(error instanceof Error) || !('code' in error)) return error;
  return [error.code, error.message];
}

describe('the KV service', () => {
  it('puts, reads, compares and deletes keys, with correct response headers', async () => {
    const put = await client.call('put', { key: 'a', value: '1' });
    const { revision } = put.header!;
    const read = await client.call('range', { key: 'a' });
    const txn = await client.call('txn', {
      compare: [{ target: 2, key: 'a', modRevision: revision }],
      success: [{ requestPut: { key: 'a', value: '2', prevKv: true } }],
    });
    const deleted = await client.call('deleteRange', { key: 'a', prevKv: true });

    const header = {
      clusterId: BigInt(`0x${member.clusterId}`),
      memberId: BigInt(`0x${member.memberId}`),
      revision,
      raftTerm: put.header!.raftTerm,
    };
    const commonFields = { key: 'a', createRevision: revision, lease: 0n };
    const kv = { ...commonFields, modRevision: revision, version: 1, value: '1' };
    expect(put).toEqual({ header, prevKv: undefined });
    expect(header.raftTerm).toBeGreaterThan(0);
    expect(read).toEqual({ header, kvs: [kv], more: false, count: 1 });
    expect(txn.header).toEqual({ ...header, revision: revision + 1 });
    expect(txn.responses[0]?.responsePut?.prevKv).toEqual(kv);
    expect(deleted.header).toEqual({ ...header, revision: revision + 2 });
    expect(deleted.prevKvs).toEqual([
      { ...commonFields, modRevision: revision + 1, version: 2, value: '2' },
    ]);
  });

  it('runs a read-only transaction without a log entry', async () => {
    const fetchRaftIndex = async (): Promise<number> =>
      Number((await get(member.url, '/v2/keys')).headers['x-raft-index']);
    const before = await fetchRaftIndex();

    // Read ten times, so that a log entry per read can be told apart from an unrelated entry that
    // the member appends.
    for (let i = 0; i < 10; i += 1) {
      const read = await client.call('txn', { success: [{ requestRange: { key: 'none' } }] });
      expect(read).toMatchObject({ succeeded: true, responses: [{ responseRange: { count: 0 } }] });
    }

    expect((await fetchRaftIndex()) - before).toBeLessThan(10);
  });

  const oversizedValue = 'x'.repeat(1_572_864);
  it.each([
    ['an empty key', () => client.call('put', {}), [3, 'etcdserver: key is not provided']],
    [
      'an unknown sort order',
      () => client.call('range', { key: 'a', sortOrder: 7 }),
      [3, 'etcdserver: invalid sort option'],
    ],
    [
      'a future revision',
      () => client.call('range', { key: 'a', revision: 1_000 }),
      [11, 'etcdserver: mvcc: required revision is a future revision'],
    ],
    [
      'an unknown lease',
      () => client.call('put', { key: 'a', lease: 7n }),
      [5, 'etcdserver: requested lease not found'],
    ],
    [
      'a duplicate key in a transaction',
      () => {
        const requestPut = { key: 'a' };
        return client.call('txn', { success: [{ requestPut }, { requestPut }] });
      },
      [3, 'etcdserver: duplicate key given in txn request'],
    ],
    [
      'a request above 1.5 MiB',
      () => client.call('put', { key: 'a', value: oversizedValue }),
      [3, 'etcdserver: request is too large'],
    ],
  ])('rejects %s', async (_label, call, expected) => {
    expect(await captureError(call())).toEqual(expected);
  });

  it('keeps v3 keys separate from v2 keys', async () => {
    await sendForm(member.url, 'PUT', '/v2/keys/both', 'value=2');
    const { revision } = (await client.call('put', { key: '/both', value: '3' })).header!;

    const v2Response = parseV2Response(await get(member.url, '/v2/keys/both'));

    expect(v2Response).toMatchObject({ node: { value: '2' } });
    expect((await client.call('range', { key: '/both' })).kvs[0]?.modRevision).toBe(revision);
    // Poll, because a new cluster decides its version only after all members have published theirs.
    await expect
      .poll(async () => (await get(member.url, '/version')).body)
      .toBe('{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0"}');
  });
});

describe('the client port', () => {
  it('detects the HTTP/2 preface even if it arrives in fragments', async () => {
    const { hostname, port } = new URL(member.url);
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    // An empty SETTINGS frame follows the preface.
    for (const fragment of ['P', 'R', 'I * HTTP/2.0\r\n\r\nSM\r\n', '\r\n\0\0\0\x04\0\0\0\0\0']) {
      await new Promise((resolve) => socket.write(fragment, 'latin1', resolve));
      await new Promise((resolve) => setImmediate(resolve));
    }

    const [response] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();

    // Byte 3 of an HTTP/2 frame is its type, and 4 means SETTINGS.
    expect(response[3]).toBe(4);
  });

  it('treats PROPFIND as HTTP/1.1, although it starts like the HTTP/2 preface', async () => {
    const { hostname, port } = new URL(member.url);
    const socket = connect({ host: hostname, port: Number(port) });
    socket.end('PROPFIND /v2/keys HTTP/1.1\r\nHost: a\r\n\r\n');
    const [response] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();

    expect(response.toString()).toMatch(/^HTTP\/1.1 405 /);
  });
});
