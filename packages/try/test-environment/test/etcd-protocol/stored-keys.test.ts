// Tests the read of the cluster's keys against fake members that lag, hang, or reject it.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { digestValue, singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  deleteHiddenPaths,
  listHiddenPaths,
} from '../../src/protocols/etcd/final-state/hidden-keys.js';
import { readStoredKeys } from '../../src/protocols/etcd/final-state/stored-keys.js';

type Response = readonly [status: number, body: object | string];
/** Returns undefined to leave the request without a response. */
type Handler = (request: string, body: string) => Response | undefined;

const notFound: Response = [404, 'not found'];
/** A timeout that no test reaches, however slow the machine is. */
const longMs = 600_000;

async function startMember(handle: Handler): Promise<string> {
  const server = createServer((request, response) => {
    void text(request).then(
      (requestBody) => {
        const [status, body] = handle(`${request.method} ${request.url}`, requestBody) ?? [];
        if (status === undefined) return;
        response.writeHead(status, { 'x-etcd-index': '5' });
        response.end(typeof body === 'string' ? body : JSON.stringify(body));
      },
      () => response.destroy(),
    );
  });
  onTestFinished(() => {
    server.close().closeAllConnections();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function startV3Member(respond: () => Response | undefined): Promise<string> {
  return startMember((request) => (request === 'POST /v3/kv/range' ? respond() : notFound));
}

function listV3(revision: number, keys: readonly string[]): Response {
  const kvs = keys.map((key) => ({ key: btoa(key), mod_revision: String(revision) }));
  return [200, { header: { revision: String(revision) }, kvs }];
}

function createWrite(key: string, revision: number): EtcdRequestRecord {
  const keys = [singleKeyRange(key)];
  const isV2 = key.startsWith('/v2/keys');
  return {
    at: 0,
    text: '',
    name: '',
    count: 1,
    sort: 'write',
    parts: [],
    answer: 'taken',
    keys,
    wrote: keys,
    revision,
    isV2,
  };
}

const withKeys = (...keys: readonly string[]): object => ({ value: keys.map((key) => ({ key })) });

describe('the read of the final keys', () => {
  it("returns the newest member's keys, without the key that the boot writes", async () => {
    const members = await Promise.all(
      [2, 4, 3].map((revision) =>
        startV3Member(() => listV3(revision, ['/corral/ready', `at ${revision}`])),
      ),
    );

    expect(await readStoredKeys(members, [], longMs)).toEqual(
      observed([{ key: 'at 4', digest: digestValue(Buffer.alloc(0)), revision: 4 }]),
    );
  });

  it('waits until a member has applied the recorded writes of that API', async () => {
    let revision = 0;
    const member = await startV3Member(() => listV3((revision += 1), [`at ${revision}`]));
    const read = { ...createWrite('a', 9), wrote: [] };

    expect(
      await readStoredKeys([member], [createWrite('a', 1), createWrite('a', 3), read], longMs),
    ).toMatchObject(withKeys('at 3'));
  });

  it('does not wait for a hanging member once another one has responded', async () => {
    const members = await Promise.all([
      startMember(() => undefined),
      startV3Member(() => listV3(1, ['a'])),
    ]);

    expect(await readStoredKeys(members, [], longMs)).toMatchObject(withKeys('a'));
  });

  it.each<[string, Response | undefined]>([
    ['hangs', undefined],
    ['stays behind', listV3(1, [])],
  ])('is missing if every member %s', async (_, response) => {
    const member = await startV3Member(() => response);

    expect(await readStoredKeys([member], [createWrite('a', 2)], 100)).toEqual(
      notObserved('etcd did not return its current keys within 0.1 s'),
    );
  });

  it.each<[string, Response]>([
    [
      'etcd rejected the read of its keys with "user name is empty"',
      [400, { message: 'user name is empty' }],
    ],
    ['etcd rejected the read of its keys with "status 502"', [502, 'Bad Gateway']],
    ['etcd rejected the read of its keys with "status 304"', [304, '']],
    ['etcd has more than 10000 keys', [200, { header: {}, more: true }]],
    [
      'etcd has more than 10000 keys',
      listV3(
        2,
        Array.from({ length: 10_001 }, (_, i) => String(i)),
      ),
    ],
    ['etcd returned more than 8 MiB of keys and values', [200, ' '.repeat(8 * 2 ** 20 + 1)]],
    ['etcd does not list its keys over HTTP', notFound],
    ['etcd could not be read: Unexpected end of JSON input', [200, '']],
  ])('is missing because %s', async (reason, response) => {
    const member = await startV3Member(() => response);

    expect(await readStoredKeys([member], [createWrite('a', 2)], longMs)).toEqual(
      notObserved(reason),
    );
  });

  it('asks for up to 10,000 keys, in a read that needs no leader', async () => {
    const bodies: unknown[] = [];
    const member = await startMember((request, body) => {
      if (request.startsWith('POST')) bodies.push(JSON.parse(body));
      return notFound;
    });

    await readStoredKeys([member], [], longMs);

    expect(bodies).toMatchObject([{ limit: 10_000, serializable: true }]);
  });

  it.each<[string, Response]>([
    [
      '10,000 keys',
      listV3(
        2,
        Array.from({ length: 10_000 }, (_, i) => String(i)),
      ),
    ],
    ['8 MiB', [200, '{"header":{}}'.padEnd(8 * 2 ** 20)]],
  ])('accepts exactly %s', async (_, response) => {
    const member = await startV3Member(() => response);

    expect((await readStoredKeys([member], [], longMs)).kind).toBe('present');
  });

  it('takes a member that reports no revision as the oldest', async () => {
    const members = await Promise.all([
      startV3Member(() => [200, { header: {} }]),
      startV3Member(() => listV3(2, ['a'])),
    ]);

    expect(await readStoredKeys(members, [], longMs)).toMatchObject(withKeys('a'));
  });

  it('is missing if the v2 API stays one write behind', async () => {
    const member = await startMember((request) =>
      request.startsWith('GET') ? [200, { node: { dir: true } }] : notFound,
    );

    expect(await readStoredKeys([member], [createWrite('/v2/keys/a', 6)], 100)).toEqual(
      notObserved('etcd did not return its current keys within 0.1 s'),
    );
  });

  it('is missing if only the v2 API rejects it', async () => {
    const member = await startMember((request) =>
      request.startsWith('POST') ? listV3(1, ['a']) : [401, { errorCode: 110, message: 'no user' }],
    );

    expect(await readStoredKeys([member], [], longMs)).toEqual(
      notObserved('etcd rejected the read of its keys with "no user"'),
    );
  });
});

describe('the hidden keys of the v2 API', () => {
  const writes = ['a/_b/_c/d', '_\u00c3\u00a4?', '_gone', 'file/_x', 'a/_b/e', 'a_b'].map((key) =>
    createWrite(`/v2/keys/${key}`, 5),
  );

  it('are read at each hidden path that a request names', async () => {
    const list = (...keys: readonly string[]): Response => [
      200,
      { node: { dir: true, nodes: keys.map((key) => ({ key })) } },
    ];
    const responses: Readonly<Record<string, Response>> = {
      '': list('/file', '/corral/ready'),
      'a/_b': list('/a/_b/e'),
      'a/_b/_c': list('/a/_b/_c/d'),
      '_%C3%A4%3F': [200, { node: { key: '/_ä?' } }],
      'file/_x': [400, { errorCode: 104 }],
    };
    const member = await startMember(
      (request) =>
        responses[/^GET \/v2\/keys\/(.*)\?recursive=true/.exec(request)?.[1] ?? '-'] ?? notFound,
    );

    expect(await readStoredKeys([member], writes, longMs)).toMatchObject(
      withKeys(
        ...['file', 'a/_b/e', 'a/_b/_c/d', '_\u00c3\u00a4?'].map((key) => `/v2/keys/${key}`),
      ),
    );
  });

  it("are deleted in the root directory, except for the cluster's own", async () => {
    const requests: string[] = [];
    const member = await startMember((request) =>
      requests.push(request) === 1 ? [200, {}] : notFound,
    );
    const others = ['/v2/keys/_coreos.com/fleet', '/v2/keys/_etcd', '/v3/keys/_a'].map((key) =>
      createWrite(key, 1),
    );

    await deleteHiddenPaths(member, listHiddenPaths([...writes, ...others]));

    expect(requests).toEqual([
      'DELETE /v2/keys/_%C3%A4%3F?recursive=true',
      'DELETE /v2/keys/_gone?recursive=true',
    ]);
    expect(listHiddenPaths([createWrite('a/_b', 1)])).toEqual([]);
  });

  it('are not taken as deleted if the member rejects the request', async () => {
    const member = await startMember(() => [401, {}]);

    await expect(deleteHiddenPaths(member, ['/v2/keys/_a'])).rejects.toThrow('status 401');
  });
});
