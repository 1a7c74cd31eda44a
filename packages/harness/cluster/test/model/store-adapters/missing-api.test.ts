// Tests detecting that a store lacks the v2 or v3 API. Only a 404 response shows that the API is
// missing. Other error responses come from the API itself, and a request without a response is
// inconclusive.
import type { RequestListener } from 'node:http';
import { expect, it } from 'vitest';
import { readStoreContents, clearStore } from '../../../src/model/store-adapters/contents.js';
import { requireApi } from '../../../src/model/store-adapters/require-api.js';
import type { StoreAdapter } from '../../../src/model/store-adapters/store-adapter.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { v3Adapter } from '../../../src/model/store-adapters/v3-adapter.js';
import { serve } from '../../support/serve.js';

type FakeResponse = readonly [number, string];

const plan = { name: 'x' };
const notFound: FakeResponse = [404, '404 page not found\n'];
const missingUser: FakeResponse = [400, '{"error":"etcdserver: user name is empty","code":3}'];
const v2Keys: FakeResponse = [200, '{"action":"get","node":{"dir":true,"nodes":[{"key":"/a"}]}}'];

/** Serves `responses` by path, and drops the connection for any other path. */
const fakeStore =
  (responses: Readonly<Record<string, FakeResponse>>): RequestListener =>
  ({ url = '' }, response) => {
    const reply = responses[url];
    if (reply === undefined) response.destroy();
    else response.writeHead(reply[0]).end(reply[1]);
  };

it.each<['v2' | 'v3', string, FakeResponse]>([
  ['v3', '/v3/kv/range', missingUser],
  ['v3', '/v3/kv/range', [503, '{"error":"etcdserver: no leader","code":14}']],
  ['v2', '/v2/keys/', [401, '{"errorCode":110,"message":"The request requires user"}']],
])(
  'treats the %s API as present when %s returns an error other than 404',
  async (api, path, reply) => {
    const { url } = await serve(fakeStore({ [path]: reply }));

    await expect(requireApi(plan, url, api)).resolves.toBeUndefined();
  },
);

it('reports the API as missing when the path is not found', async () => {
  const version: FakeResponse = [200, '{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}'];
  const { url } = await serve(fakeStore({ '/v3/kv/range': notFound, '/version': version }));

  await expect(requireApi(plan, url, 'v3')).rejects.toThrow(
    '"x" has no v3 API: it runs Corral\'s etcd 2.3.8',
  );
});

it('does not mistake an unresponsive store for an empty one', async () => {
  const { url } = await serve(fakeStore({ '/v2/keys/': v2Keys }));

  await expect(clearStore([url])).rejects.toThrow('did not respond to a request for its keys');
  expect((await readStoreContents(url)).refusal).toContain(
    'did not respond to a request for its keys',
  );
});

it('lists the keys of a store that serves only one API', async () => {
  const { url } = await serve(fakeStore({ '/v2/keys/': v2Keys, '/v3/kv/range': notFound }));

  expect(await readStoreContents(url)).toEqual({ v3Keys: 0, v2Keys: ['/a'] });
});

it.each<[StoreAdapter, string, string, FakeResponse]>([
  [v3Adapter, '/v3/kv/range', '/v3/kv/put', missingUser],
  [v2Adapter, '/v2/keys/', '/v2/keys/corral/ready', [401, '{"errorCode":110}']],
])('treats a store that requires credentials as ready', async (adapter, ...testCase) => {
  const [readPath, writePath, reply] = testCase;
  const { url } = await serve(fakeStore({ [readPath]: reply, [writePath]: reply }));

  expect(await adapter.isServing(url)).toBe(true);
  expect(await adapter.writeTestKey(url, '1')).toBe('guarded');
});

it('treats a store without a leader as not ready', async () => {
  const reply: FakeResponse = [503, '{"error":"etcdserver: no leader","code":14}'];
  const { url } = await serve(fakeStore({ '/v3/kv/range': reply, '/v3/kv/put': reply }));

  expect(await v3Adapter.isServing(url)).toBe(false);
  expect(await v3Adapter.writeTestKey(url, '1')).toBeUndefined();
});
