// Tests v2 auth over HTTP with malicious paths, restarts and public endpoints. The responses are
// compared with etcd's in sequences/auth-*.txt.
import { beforeAll, describe, expect, it } from 'vitest';
import { encodeUser } from '../../../../src/auth/auth-data.js';
import { createAuthBackend, setKeyCommand } from '../../../support/api/auth-backend.js';
import { sendRawRequest, sendForm, get } from '../../../support/api/exchange.js';
import type { RawResponse } from '../../../support/api/exchange.js';
import { FakeHasher, fakeHash } from '../../../support/api/fake-hasher.js';
import {
  waitForStartup,
  singleMemberArgs,
  startFromArgs,
  sharedMember,
  temporaryDirectory,
} from '../../../support/member.js';
import { serveBackend } from '../../../support/api/fake-backend.js';

function basicAuth(name: string, password: string): Record<string, string> {
  return {
    Authorization: `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`,
  };
}

const asRoot = basicAuth('root', 'r');
const asBob = basicAuth('bob', 'pw');

function put(
  url: string,
  path: string,
  body: unknown,
  headers: Record<string, string> = {},
): Promise<RawResponse> {
  return sendRawRequest(url, { method: 'PUT', path, headers, body: JSON.stringify(body) });
}

/** Enables auth. User bob has full access under /a, and guests have none. */
async function setUpAuth(url: string): Promise<void> {
  await sendForm(url, 'PUT', '/v2/keys/a/own', 'value=mine');
  await sendForm(url, 'PUT', '/v2/keys/secret', 'value=TOPSECRET');
  const kv = { read: ['/a/*'], write: ['/a/*'] };
  await put(url, '/v2/auth/roles/r', { role: 'r', permissions: { kv } });
  await put(url, '/v2/auth/roles/guest', { role: 'guest' });
  await put(url, '/v2/auth/users/bob', { user: 'bob', password: 'pw', roles: ['r'] });
  await put(url, '/v2/auth/users/root', { user: 'root', password: 'r' });
  await put(url, '/v2/auth/enable', '');
}

const member = sharedMember();

beforeAll(async () => {
  await setUpAuth(member.url);
});

const hostilePaths = [
  '/v2/keys/secret',
  '/v2/keys/secret/',
  '/v2/keys/secret//',
  '/v2/keys//secret',
  '/v2//keys/secret',
  '//v2/keys/secret',
  '/v2/keys/./secret',
  '/v2/keys/a/../secret',
  '/v2/keys/a/%2e%2e/secret',
  '/v2/keys/a/.%2e/secret',
  '/v2/keys/a/%2e%2e%2fsecret',
  '/v2/keys/a%2f..%2fsecret',
  '/v2/keys/a%2F%2E%2E%2Fsecret',
  '/v2/keys/a/%252e%252e/secret',
  '/v2/keys/a/..%252fsecret',
  '/v2/keys/a/..;/secret',
  '/v2/keys/a/..%5csecret',
  '/v2/keys/a\\..\\secret',
  '/v2/keys/%73ecret',
  '/v2/keys/%2573ecret',
  '/v2/keys/secret%00',
  '/v2/keys/a%00/../../secret',
  '/v2/keys/a/%00/%2e%2e/%2e%2e/secret',
  '/v2/keys/a/%c0%ae%c0%ae/secret',
  '/v2/keys/a%c0%af..%c0%afsecret',
  '/v2/keys/a/%e0%80%ae%e0%80%ae/secret',
  '/v2/keys/a/../../keys/secret',
  '/v2/keys/a/own/../../secret',
  '/v2/keys/secret?recursive=true',
  '/v2/keys/secret?quorum=true',
  '/v2/keys/secret?wait=true&waitIndex=1',
  '/v2/keys/secret?wait=true&waitIndex=1&stream=true',
  '/v2/keys?recursive=true',
  '/v2/keys/?recursive=true&sorted=true',
  '/v2/keys/?wait=true&recursive=true&waitIndex=1',
  '/v2/keys/a/..?recursive=true',
  '/v2/keys#/secret',
  '/v2/keys/__proto__',
  '/v2/keys/constructor',
  '/v2/keys/2/users/root',
  '/v2/keys/../2/users/root',
  '/v2/keys/../../2/users/root',
  '/v2/keys/%2e%2e/2/users/root',
  '/v2/keys/a/../../../../2/users/root',
  '/2/users/root',
  'http://127.0.0.1/v2/keys/secret',
  'http://127.0.0.1/v2/keys/a/../secret',
];

describe('access without permission', () => {
  it.each(hostilePaths)('cannot read the secret through %s', async (path) => {
    const user = await sendRawRequest(member.url, { method: 'GET', path, headers: asBob });
    const guest = await get(member.url, path);

    for (const { status, body } of [user, guest]) {
      expect([301, 400, 401, 404]).toContain(status);
      expect(body).not.toMatch(/TOPSECRET|\$2a\$/);
    }
  });

  it.each(hostilePaths)('cannot modify keys through %s', async (path) => {
    for (const method of ['PUT', 'POST', 'DELETE', 'PATCH', 'put', 'TRACE', 'LOCK']) {
      const headers = { ...asBob, 'Content-Type': 'application/x-www-form-urlencoded' };
      const body = 'value=changed&recursive=true&dir=true';
      await sendRawRequest(member.url, { method, path, headers, body }).catch(() => undefined);
    }

    const headers = asRoot;
    const secret = await sendRawRequest(member.url, {
      method: 'GET',
      path: '/v2/keys/secret',
      headers,
    });
    const listing = await sendRawRequest(member.url, {
      method: 'GET',
      path: '/v2/keys/?sorted=true',
      headers,
    });

    expect(secret.body).toContain('"value":"TOPSECRET"');
    expect(listing.body.match(/"key":"[^"]*"/g)).toEqual(['"key":"/a"', '"key":"/secret"']);
  });

  it('gets the same response for a wrong password and an unknown user', async () => {
    const path = '/v2/keys/secret';

    const [wrongPassword, unknownUser, root] = await Promise.all(
      [basicAuth('bob', 'no'), basicAuth('nobody', 'no'), basicAuth('root', 'no')].map((headers) =>
        sendRawRequest(member.url, { method: 'GET', path, headers }),
      ),
    );

    const headers = { ...wrongPassword!.headers, date: expect.any(String) as string };
    expect(wrongPassword!.status).toBe(401);
    for (const other of [unknownUser!, root!]) {
      expect([other.status, other.body]).toEqual([wrongPassword!.status, wrongPassword!.body]);
      expect(other.headers).toMatchObject(headers);
    }
  });

  it('cannot change the log level (unlike in etcd)', async () => {
    const path = '/config/local/log';
    const level = { Level: 'DEBUG' };

    const guest = await put(member.url, path, level);
    const bob = await put(member.url, path, level, asBob);
    const levelsBefore = [...member.logLevels];
    const root = await put(member.url, path, level, asRoot);

    expect([guest.status, bob.status, root.status]).toEqual([401, 401, 204]);
    expect(levelsBefore).toEqual([]);
    expect(member.logLevels).toEqual(['debug']);
  });
});

describe('permitted requests with auth enabled', () => {
  it.each(['/v2/members', '/v2/machines', '/v2/stats/self', '/version', '/health', '/metrics'])(
    'serves %s without credentials',
    async (path) => {
      const { status } = await get(member.url, path);

      expect(status).toBe(200);
    },
  );

  it('lets a user create, watch and delete permitted keys, even one named __proto__', async () => {
    const path = '/v2/keys/a/__proto__';
    const headers = { ...asBob, 'Content-Type': 'application/x-www-form-urlencoded' };

    const created = await sendRawRequest(member.url, {
      method: 'PUT',
      path,
      headers,
      body: 'value=x',
    });
    const watched = await sendRawRequest(member.url, {
      method: 'GET',
      path: '/v2/keys/a?wait=true&recursive=true&waitIndex=1',
      headers: asBob,
    });
    const deleted = await sendRawRequest(member.url, { method: 'DELETE', path, headers: asBob });

    expect([created.status, watched.status, deleted.status]).toEqual([201, 200, 200]);
    expect(watched.body).toContain('"key":"/a/own"');
  });
});

describe('users and roles', () => {
  it('survive a restart', async () => {
    await using directory = await temporaryDirectory();
    const args = singleMemberArgs(directory.path);
    const first = await startFromArgs(args);
    await waitForStartup(first.clientUrls[0]!);
    await setUpAuth(first.clientUrls[0]!);
    await first.stop({ graceMs: 0 });

    const restarted = await startFromArgs(args);
    const url = restarted.clientUrls[0]!;
    const guest = await get(url, '/v2/keys/a/own');
    const bob = await sendRawRequest(url, {
      method: 'GET',
      path: '/v2/keys/a/own',
      headers: asBob,
    });
    await restarted.stop({ graceMs: 0 });

    expect([guest.status, bob.status]).toEqual([401, 200]);
  });

  it.each([
    ['undecided', undefined],
    ['2.0.0', '2.0.0'],
    ['1.9.0', '1.9.0'],
  ])('are unavailable while the cluster version is %s', async (_label, cluster) => {
    await using served = await serveBackend({ versions: { server: '2.3.8', cluster } });

    const response = await get(served.url, '/v2/auth/users');

    expect(response.status).toBe(500);
    expect(response.body).toBe(
      '{"message":"Not capable of accessing auth feature during rolling upgrades."}',
    );
  });

  it('cannot be created from a JSON body over 1 MiB', async () => {
    const body = `{"user":"x","password":"y"}${' '.repeat(1024 * 1024)}`;

    const response = await sendRawRequest(member.url, {
      method: 'PUT',
      path: '/v2/auth/users/x',
      headers: asRoot,
      body,
    });

    expect(response.status).toBe(413);
  });

  it('can be created without the password appearing in the log', async () => {
    await put(member.url, '/v2/auth/users/eve', { user: 'eve', password: 'hush!' }, asRoot);

    const logged = JSON.stringify(member.log.lines);

    expect(logged).toContain('"name":"eve"');
    expect(logged).not.toContain('hush!');
  });
});

describe('a full password hashing queue', () => {
  it('causes a 503 response and changes nothing', async () => {
    const backend = createAuthBackend();
    const root = encodeUser({ user: 'root', password: fakeHash('r'), roles: null });
    backend.apply(setKeyCommand('/2/users/root', root));
    backend.apply(setKeyCommand('/2/enabled', 'true'));
    const hasher = new FakeHasher();
    hasher.result = undefined;
    const { store, auth } = backend;
    const versions = { server: '2.3.8', cluster: '2.3.0' };
    const overrides = { store, auth, versions, write: backend.write };
    await using served = await serveBackend(overrides, undefined, hasher);
    const headers = asRoot;

    const key = await sendRawRequest(served.url, { method: 'DELETE', path: '/v2/keys/a', headers });
    const users = await sendRawRequest(served.url, {
      method: 'GET',
      path: '/v2/auth/users',
      headers,
    });

    expect([key.status, users.status]).toEqual([503, 503]);
    expect(key.body).toContain('"cause":"etcdserver: too many requests"');
    expect(users.body).toBe('{"message":"etcdserver: too many requests"}');
    expect(backend.writtenPaths).toEqual([]);
  });
});
