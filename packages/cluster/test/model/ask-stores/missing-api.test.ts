// Tests how a missing API is detected. Only an unknown path means that the API is missing. An error
// response proves that it exists, and no response proves nothing.
import type { RequestListener } from 'node:http';
import { expect, it } from 'vitest';
import { contentsOf, emptyStore } from '../../../src/model/ask-stores/contents.js';
import { requireApi } from '../../../src/model/ask-stores/require-api.js';
import type { StoreAdapter } from '../../../src/model/ask-stores/store-adapter.js';
import { v2Adapter } from '../../../src/model/ask-stores/v2-adapter.js';
import { v3Adapter } from '../../../src/model/ask-stores/v3-adapter.js';
import { serve } from '../../support/serve.js';

type Answer = readonly [number, string];

const plan = { name: 'x' };
const noPath: Answer = [404, '404 page not found\n'];
const noUser: Answer = [400, '{"error":"etcdserver: user name is empty","code":3}'];
const v2Keys: Answer = [200, '{"action":"get","node":{"dir":true,"nodes":[{"key":"/a"}]}}'];

/** Returns a request handler that drops the connection for any path without an entry in `responses`. */
const store =
  (answers: Readonly<Record<string, Answer>>): RequestListener =>
  ({ url = '' }, response) => {
    const answer = answers[url];
    if (answer === undefined) response.destroy();
    else response.writeHead(answer[0]).end(answer[1]);
  };

it.each<['v2' | 'v3', string, Answer]>([
  ['v3', '/v3/kv/range', noUser],
  ['v3', '/v3/kv/range', [503, '{"error":"etcdserver: no leader","code":14}']],
  ['v2', '/v2/keys/', [401, '{"errorCode":110,"message":"The request requires user"}']],
])('treats an error response as proof of the %s API (%s)', async (api, path, answer) => {
  const { url } = await serve(store({ [path]: answer }));

  await expect(requireApi(plan, url, api)).resolves.toBeUndefined();
});

it('reports the API as missing when the path is not found', async () => {
  const version: Answer = [200, '{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}'];
  const { url } = await serve(store({ '/v3/kv/range': noPath, '/version': version }));

  await expect(requireApi(plan, url, 'v3')).rejects.toThrow(
    '"x" has no v3 API: it runs Corral\'s etcd 2.3.8',
  );
});

it('does not mistake an unresponsive store for an empty one', async () => {
  const { url } = await serve(store({ '/v2/keys/': v2Keys }));

  await expect(emptyStore([url])).rejects.toThrow('did not respond to a request for its keys');
  expect((await contentsOf(url)).refusal).toContain('did not respond to a request for its keys');
});

it('lists the keys of a store that serves only one API', async () => {
  const { url } = await serve(store({ '/v2/keys/': v2Keys, '/v3/kv/range': noPath }));

  expect(await contentsOf(url)).toEqual({ v3Keys: 0, v2Keys: ['/a'] });
});

it.each<[StoreAdapter, string, string, Answer]>([
  [v3Adapter, '/v3/kv/range', '/v3/kv/put', noUser],
  [v2Adapter, '/v2/keys/', '/v2/keys/corral/ready', [401, '{"errorCode":110}']],
])('treats a store that requires credentials as ready', async (adapter, ...given) => {
  const [read, write, answer] = given;
  const { url } = await serve(store({ [read]: answer, [write]: answer }));

  expect(await adapter.serves(url)).toBe(true);
  expect(await adapter.writeProof(url, '1')).toBe('guarded');
});

it('treats a store without a leader as not ready', async () => {
  const answer: Answer = [503, '{"error":"etcdserver: no leader","code":14}'];
  const { url } = await serve(store({ '/v3/kv/range': answer, '/v3/kv/put': answer }));

  expect(await v3Adapter.serves(url)).toBe(false);
  expect(await v3Adapter.writeProof(url, '1')).toBeUndefined();
});
