// Every command reports a missing v2 API as the cause of its failure.
import { describe, expect, it } from 'vitest';
import { describeMissingV2 } from '../src/api-rules.js';
import { createClient } from './support/clients.js';
import { fakeMember, sendJson, setResponse } from './support/fakes.js';
import type { FakeMember } from './support/fakes.js';
import { runCorralV2 } from './support/etcdctl.js';

const fakeEtcdWithoutV2 = (): Promise<FakeMember> =>
  fakeMember((response, { path }) => {
    if (path === '/version') sendJson(response, 200, { etcdserver: '3.4.23' });
    else response.writeHead(404).end('404 page not found\n');
  });
const reason = 'etcd 3.4.23 does not serve the v2 API; start it with --enable-v2';

describe('an etcd without the v2 API', () => {
  it.each([
    ['set', '/a', '1'],
    ['get', '/a'],
    ['watch', '/a'],
    ['member', 'list'],
    ['cluster-health'],
    ['user', 'list'],
    ['auth', 'enable'],
  ])('makes etcdctl %s fail with advice to enable v2', async (...args) => {
    const { url } = await fakeEtcdWithoutV2();

    const result = await runCorralV2(args, { endpoints: url });

    expect(result.code).not.toBe(0);
    expect(result.stderr).toContain(reason);
  });

  it('is skipped when another member serves the API', async () => {
    const [withoutV2Api, member] = [
      await fakeEtcdWithoutV2(),
      await fakeMember((response) => sendJson(response, 200, setResponse)),
    ];

    const { endpoint } = await createClient([withoutV2Api.url, member.url]).keys.set('/a', '1');

    expect(endpoint).toBe(member.url);
  });

  it.each([
    ['2.3.8', undefined],
    ['3.5.12', expect.stringMatching(/start it with --enable-v2$/)],
    ['3.6.0', expect.stringContaining('use 3.5 or older')],
  ])('gets advice that fits version %s', (version, expected) => {
    expect(describeMissingV2(version)).toEqual(expected);
  });
});
