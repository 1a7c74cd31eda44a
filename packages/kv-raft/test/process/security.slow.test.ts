// Security tests for a running member: file permissions, secrets in its output, and clients that
// hold connections without finishing their requests.
import { readdirSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { once } from 'node:events';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { exchange, formType, get } from '../support/exchange.js';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { Etcd2 } from '../support/etcd2.js';
import { canRun } from '../support/processes.js';
import { temporaryFolder } from '../support/temporary-folder.js';

type Running = { readonly member: Etcd2; readonly url: string; readonly folder: string };

async function start(umask = 0o022): Promise<Running> {
  const folder = temporaryFolder();
  const [plan] = await planCluster(folder, ['one']);
  const before = process.umask(umask);
  const member = spawnEtcd2(plan!.words);
  process.umask(before);
  onTestFinished(() => member[Symbol.asyncDispose]());
  await member.logged('ready to serve client requests');
  return { member, url: plan!.url, folder };
}

/** Lists `path` and everything under it, with permission bits. */
function modes(path: string): readonly (readonly [string, number])[] {
  const found = statSync(path);
  const own = [path, found.mode & 0o777] as const;
  if (!found.isDirectory()) return [own];
  return [own, ...readdirSync(path).flatMap((name) => modes(join(path, name)))];
}

/** Sends the start of a request and leaves the connection open. */
async function half(url: string, text: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  socket.on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  socket.write(text);
  return socket;
}

describe.runIf(canRun)('member security', () => {
  it('makes its files inaccessible to other users, whatever the umask', async () => {
    const { url, folder } = await start(0o000);
    await exchange(url, { method: 'PUT', path: '/v2/keys/a?value=1' });

    const found = modes(join(folder, 'one'));

    expect(found.length).toBeGreaterThan(3);
    expect(found.filter(([, mode]) => (mode & 0o077) !== 0)).toEqual([]);
  });

  it('does not leak passwords or their hashes in logs, metrics or responses', async () => {
    const { member, url } = await start();
    const canary = 'canary-7f3a9c';
    const json = (path: string, body: unknown) =>
      exchange(url, {
        method: 'PUT',
        path,
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(body),
      });
    const basic = (password: string) =>
      `Basic ${Buffer.from(`root:${password}`).toString('base64')}`;

    await exchange(url, {
      method: 'PUT',
      path: '/config/local/log',
      body: '{"Level":"DEBUG"}',
      headers: { 'Content-Type': formType },
    });
    // The auth API is unavailable until the cluster has agreed on its version.
    await poll(
      async () => ((await get(url, '/v2/auth/enable')).status === 200 ? true : undefined),
      { clock: systemClock, what: 'the cluster version to be set', timeoutMs: 20_000 },
    );
    const made = await json('/v2/auth/users/root', { user: 'root', password: canary });
    const wrong = await json('/v2/auth/users/root', { user: 'other', password: canary });
    await exchange(url, { method: 'PUT', path: '/v2/auth/enable' });
    const headers = { Authorization: basic(canary) };
    const right = await exchange(url, { method: 'GET', path: '/v2/auth/users/root', headers });
    const refused = await exchange(url, {
      method: 'GET',
      path: '/v2/auth/users/root',
      headers: { Authorization: basic(`${canary}-wrong`) },
    });
    const broken = await exchange(url, {
      method: 'GET',
      path: '/v2/keys/a',
      headers: { Authorization: `Basic ${canary}` },
    });
    const figures = await Promise.all(
      [
        '/metrics',
        '/debug/vars',
        '/v2/stats/self',
        '/v2/stats/store',
        '/v2/keys/?recursive=true',
      ].map((path) => exchange(url, { method: 'GET', path, headers })),
    );

    expect([made.status, right.status, refused.status]).toEqual([201, 200, 401]);
    const said = [made, wrong, right, refused, broken, ...figures].map(({ body }) => body);
    const encoded = Buffer.from(`root:${canary}`).toString('base64').slice(0, 16);
    for (const text of [...said, member.stderr(), member.stdout()]) {
      expect(text).not.toContain(canary);
      expect(text).not.toContain(encoded);
      expect(text).not.toMatch(/\$2[ab]\$/);
    }
  });

  it('keeps serving while 1,000 clients hold incomplete requests', async () => {
    const { url } = await start();
    const heads = [
      'GET /v2/keys/a HTTP/1.1\r\nHost: a\r\nX-Slow: ',
      'PUT /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\nvalue=',
      'G',
    ];
    const held = await Promise.all(
      Array.from({ length: 1_000 }, (_, i) => half(url, heads[i % heads.length] ?? '')),
    );

    const written = await exchange(url, { method: 'PUT', path: '/v2/keys/b?value=1' });
    const read = await get(url, '/v2/keys/b');
    const never = await get(url, '/v2/keys/a');

    expect(held.filter((socket) => socket.destroyed)).toEqual([]);
    expect([written.status, read.status]).toEqual([201, 200]);
    // The incomplete PUT was not applied.
    expect(never.status).toBe(404);
  });
});
