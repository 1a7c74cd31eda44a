// Tests the routes against the embedded store: tokens, registrations, long polls and rejected requests.
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePort } from '@corral/kit/testing';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  sendRequest,
  createToken,
  openRequest,
  register,
  startService,
  makeTestDir,
} from './support/fixture.js';

/** The URL of a shared service, for the tests that need no special options. */
let url: string;
beforeAll(async () => {
  const cleanups: (() => void | Promise<void>)[] = [];
  ({ url } = await startService({ tokens: [{ name: 'secret', size: 3 }] }, (cleanup) =>
    cleanups.unshift(cleanup),
  ));
  return async () => {
    for (const cleanup of cleanups) await cleanup();
  };
});

const registrationValue = (n: number): string => `n${n}=http://10.0.0.${n}:2380`;

describe('request paths', () => {
  it('accepts unencoded non-ASCII bytes on both listen addresses', async () => {
    const { url, plainUrl = '' } = await startService({ plain: { host: '127.0.0.1', port: 0 } });
    const token = await createToken(url);
    const raw = Buffer.from(`/${token}/日`).toString('latin1');

    for (const address of [url, plainUrl]) {
      const { status, body: text } = await sendRequest(address, raw);

      expect(status).toBe(404);
      expect(text).toMatch(/"errorCode":100,.*"cause":"[^"]*\/日"/);
    }
  });
});

describe('/new', () => {
  it.each(['GET', 'PUT', 'POST', 'DELETE'])('issues a token for a %s request', async (method) => {
    const { status, body: text } = await sendRequest(url, '/new?size=5', { method });
    const token = text.slice(url.length + 1);
    const size = await sendRequest(url, `/${token}/_config/size`);

    expect([status, text.startsWith(`${url}/`)]).toEqual([200, true]);
    expect(token).toMatch(/^[0-9a-f]{32}$/);
    expect(JSON.parse(size.body)).toMatchObject({ node: { value: '5' } });
  });

  it.each([
    ['/new', '', '3'],
    ['/new?size=', '', '3'],
    ['/new?size=100', '', '100'],
    ['/new?size=03', '', '3'],
    ['/new?size=%2B5', '', '5'],
    ['/new?size=3', 'size=7', '7'],
  ])('creates a token from %s and the form %j with size %s', async (path, body, size) => {
    const { body: text } = await sendRequest(url, path, { method: 'POST', body });
    const stored = await sendRequest(url, `${text.slice(url.length)}/_config/size`);

    expect(JSON.parse(stored.body)).toMatchObject({ node: { value: size } });
  });

  it('rejects invalid sizes, and warns about even sizes', async () => {
    const responses = [];
    for (const size of ['abc', '3.5', '99999999999999999999', '0', '-1', '101']) {
      const { status, body: text } = await sendRequest(url, `/new?size=${size}`);
      responses.push(`${status} ${text}`);
    }

    expect(responses).toEqual([
      '400 strconv.Atoi: parsing "abc": invalid syntax\n',
      '400 strconv.Atoi: parsing "3.5": invalid syntax\n',
      '400 strconv.Atoi: parsing "99999999999999999999": value out of range\n',
      '400 size must be between 1 and 100, not 0\n',
      '400 size must be between 1 and 100, not -1\n',
      '400 size must be between 1 and 100, not 101\n',
    ]);
    expect((await sendRequest(url, '/new?size=4')).headers['warning']).toContain(
      'no more failures than 3',
    );
    expect((await sendRequest(url, '/new?size=5')).headers['warning']).toBeUndefined();
  });

  it('bases the token URL on --host, or else on the Host header', async () => {
    const port = await freePort();
    const withHostFlag = await startService({ host: 'https://discovery.test/' });
    const onAllAddresses = await startService({ listen: { host: '0.0.0.0', port } });
    const headers = { Host: 'disc.example:80' };

    const first = await sendRequest(withHostFlag.url, '/new', { headers });
    const second = await sendRequest(`http://127.0.0.1:${port}`, '/new', { headers });

    expect(first.body).toMatch(/^https:\/\/discovery\.test\/[0-9a-f]{32}$/);
    expect([second.status, onAllAddresses.url]).toEqual([200, `http://0.0.0.0:${port}`]);
    expect(second.body).toMatch(/^http:\/\/disc\.example:80\/[0-9a-f]{32}$/);
  });
});

describe('token routes', () => {
  it('lists a registration, and rejects a second one with the same member ID', async () => {
    const token = await createToken(url);

    const first = await register(url, token, 'a1', registrationValue(1));
    const duplicate = await register(url, token, 'a1', registrationValue(2));
    const listing = await sendRequest(url, `/${token}?recursive=true`);

    expect([first.status, duplicate.status]).toEqual([201, 412]);
    expect(JSON.parse(duplicate.body)).toMatchObject({ errorCode: 105 });
    const { node } = JSON.parse(listing.body) as {
      node: { nodes: { key: string; value: string }[] };
    };
    expect(node.nodes).toMatchObject([
      { key: `/_etcd/registry/${token}/a1`, value: registrationValue(1) },
    ]);
    expect(Number(listing.headers['x-etcd-index'])).toBeGreaterThan(0);
  });

  it.each(['', '?prevExist=true', '?prevValue=x'])(
    'never overwrites a registration, even with the query %j',
    async (query) => {
      const token = await createToken(url);
      await register(url, token, 'a1', registrationValue(1));

      const body = `value=${encodeURIComponent(registrationValue(9))}&prevExist=true`;
      await sendRequest(url, `/${token}/a1${query}`, { method: 'PUT', body });
      const stored = await sendRequest(url, `/${token}/a1`);

      expect(JSON.parse(stored.body)).toMatchObject({ node: { value: registrationValue(1) } });
    },
  );

  it('keeps the TTL of a registration', async () => {
    const token = await createToken(url);
    const body = `value=${encodeURIComponent(registrationValue(1))}&ttl=600`;

    const response = await sendRequest(url, `/${token}/a1`, { method: 'PUT', body });

    expect(JSON.parse(response.body)).toHaveProperty('node.expiration');
  });

  it('rejects a registration without a value', async () => {
    const response = await sendRequest(url, `/${await createToken(url)}/a1`, { method: 'PUT' });

    expect(response.status).toBe(400);
  });

  it('rejects a body over 1 MiB', async () => {
    const headers = { 'Content-Length': String(2 ** 20 + 1) };

    const response = await sendRequest(url, '/mine/a1', { method: 'PUT', headers });

    expect(response.status).toBe(413);
  });

  it.each([
    ['GET', '', 200, 'text/html'],
    ['GET', '/_config/size', 200, 'application/json'],
    ['GET', '/a1', 404, 'application/json'],
    ['PUT', '', 400, 'application/json'],
  ])("responds to a browser's %s /TOKEN%s with %i and %s", async (method, suffix, status, type) => {
    const path = `/${await createToken(url)}${suffix}`;

    const response = await sendRequest(url, path, { method, headers: { Accept: 'text/html' } });

    expect([response.status, response.headers['content-type']]).toEqual([
      status,
      expect.stringContaining(type),
    ]);
  });

  it('lets a member delete its registration', async () => {
    const token = await createToken(url);
    await register(url, token, 'a1', registrationValue(1));

    const deletion = await sendRequest(url, `/${token}/a1`, { method: 'DELETE' });

    expect([deletion.status, (await sendRequest(url, `/${token}/a1`)).status]).toEqual([200, 404]);
  });

  it('delivers a registration to a waiting long poll, and replays it for a later one', async () => {
    const token = await createToken(url);
    const index = Number((await sendRequest(url, `/${token}`)).headers['x-etcd-index']);
    const path = `/${token}?wait=true&recursive=true&waitIndex=${index + 1}`;

    const response = await openRequest(url, path);
    await register(url, token, 'b2', registrationValue(2));
    const live = await text(response);
    const replayed = await sendRequest(url, path);

    expect(JSON.parse(live)).toMatchObject({
      action: 'create',
      node: { value: registrationValue(2) },
    });
    expect(JSON.parse(replayed.body)).toEqual(JSON.parse(live));
  });

  it.each([
    ['_config', registrationValue(1)],
    ['_state', 'started'],
    ['xyz', registrationValue(1)],
    ['a1', 'no pair'],
    ['a1', `${registrationValue(1)},no pair`],
    ['a1', 'n1=http://10.0.0.1'],
  ])('rejects PUT %s with the value %j', async (id, value) => {
    const token = await createToken(url);

    const response = await register(url, token, id, value);

    expect(response.status).toBe(400);
    expect(JSON.parse(response.body)).toMatchObject({
      message: expect.stringContaining('PUT /TOKEN') as string,
    });
  });

  it("rejects deletion of the token's size", async () => {
    const token = await createToken(url);

    const response = await sendRequest(url, `/${token}/_config?recursive=true`, {
      method: 'DELETE',
    });

    expect([response.status, (await sendRequest(url, `/${token}/_config/size`)).status]).toEqual([
      403, 200,
    ]);
  });

  it.each(['/..', '/.', '/..%2f..', '/%2e%2e', '/..%2fother', '/a%2fb', '/%2e%2e%2f%2e%2e%2f'])(
    'does not let the path %s escape the token',
    async (suffix) => {
      const token = await createToken(url);

      const read = await sendRequest(url, `/${token}${suffix}?recursive=true`);
      const remove = await sendRequest(url, `/${token}${suffix}?recursive=true&dir=true`, {
        method: 'DELETE',
      });

      expect([read.status, remove.status]).toEqual([404, 404]);
      expect(read.body).not.toContain('secret');
      expect((await sendRequest(url, '/secret/_config/size')).status).toBe(200);
    },
  );

  it('returns 404 with JSON for reads and registrations of an unknown token', async () => {
    const token = 'f'.repeat(32);
    const responses = [
      await sendRequest(url, `/${token}`),
      await sendRequest(url, `/${token}/_config/size`),
      await register(url, token, 'a1', registrationValue(1)),
      await sendRequest(url, '/my-cluster'),
    ];

    for (const response of responses) {
      expect(response.status).toBe(404);
      expect(JSON.parse(response.body)).toMatchObject({ errorCode: 100 });
    }
  });

  it('creates a named token idempotently, and rejects a different size', async () => {
    const running = await startService({ tokens: [{ name: 'my_cluster-1', size: 3 }] });

    await running.issue('my_cluster-1', 3);
    const size = await sendRequest(running.url, '/my_cluster-1/_config/size');
    const conflicting = running.issue('my_cluster-1', 5);

    expect(JSON.parse(size.body)).toMatchObject({ node: { value: '3' } });
    await expect(conflicting).rejects.toMatchObject({ code: 'E_DISCOVERY_FLAGS' });
    await expect(conflicting).rejects.toThrow(
      'exists with size 3; it cannot be issued again with size 5.',
    );
  });

  it('renders an HTML status page that shows missing and late members', async () => {
    const token = await createToken(url, 1);
    const headers = { Accept: 'text/html,*/*' };
    const emptyPage = await sendRequest(url, `/${token}`, { headers });
    await register(url, token, 'a1', '<b>=http://h:1');
    await register(url, token, 'b2', registrationValue(2));

    const page = await sendRequest(url, `/${token}`, { headers });

    expect(emptyPage.body).toContain('Waiting for 1 more');
    expect(page.body).toContain('&lt;b&gt;=http://h:1');
    expect(page.body).toContain('<td>late</td><td>b2</td>');
    expect((await sendRequest(url, '/nobody', { headers })).status).toBe(404);
  });

  it('keeps tokens and registrations across a restart', async () => {
    const dataDir = join(makeTestDir(), 'data');
    const first = await startService({ dataDir });
    const token = await createToken(first.url);
    await register(first.url, token, 'a1', registrationValue(1));
    await first.close();

    const second = await startService({ dataDir });

    expect(JSON.parse((await sendRequest(second.url, `/${token}/a1`)).body)).toMatchObject({
      node: { value: registrationValue(1) },
    });
    expect((await register(second.url, token, 'a1', registrationValue(1))).status).toBe(412);
  });
});

describe('other paths', () => {
  it.each([
    ['GET', '/', 301, ''],
    ['GET', '/new/', 404, '404 page not found\n'],
    ['GET', '/health/', 404, '404 page not found\n'],
    ['GET', `/${'a'.repeat(65)}`, 404, '404 page not found\n'],
    ['GET', '/a/b/c', 404, '404 page not found\n'],
    ['GET', '/robots.txt', 200, 'User-agent: *\nDisallow: /'],
    ['POST', '/sometoken', 405, ''],
    ['HEAD', '/sometoken', 405, ''],
    ['DELETE', '/sometoken', 405, ''],
    ['PUT', '/sometoken/_config/size', 405, ''],
    ['POST', '/sometoken/a1', 405, ''],
    ['GET', '/health', 200, 'OK'],
  ])('responds to %s %s with %d', async (method, path, status, text) => {
    const response = await sendRequest(url, path, { method });

    expect([response.status, response.body]).toEqual([status, text]);
  });

  it('counts requests in /metrics', async () => {
    const { url } = await startService();
    await createToken(url);
    for (const path of ['/health', '/unknown', '/unknown']) await sendRequest(url, path);

    const { body: text } = await sendRequest(url, '/metrics');

    expect(text).toContain('endpoint_new_requests_total{code="200",method="get"} 1\n');
    expect(text).toContain('endpoint_health_requests_total{code="200",method="get"} 1\n');
    expect(text).toContain('endpoint_token_requests_total{code="404",method="get"} 2\n');
  });
});

describe('--strict-compat', () => {
  it('skips the validation and features that discovery.etcd.io does not have', async () => {
    const { url } = await startService({ strict: true });
    const token = await createToken(url, -1);
    const put = await sendRequest(url, `/${token}/_state`, { method: 'PUT', body: 'value=x' });
    const page = await sendRequest(url, `/${token}`, { headers: { Accept: 'text/html' } });

    expect([put.status, page.headers['content-type']]).toEqual([201, 'application/json']);
    expect((await sendRequest(url, '/my-cluster')).body).toBe('404 page not found\n');
    expect((await sendRequest(url, `/${token}/..%2f..`)).status).toBe(404);
  });
});
