// Security tests for a running member: file permissions, secrets in its output, and clients that
// hold connections without finishing their requests.
import { readdirSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { once } from 'node:events';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sendRawRequest, formType, get } from '../support/api/exchange.js';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { Etcd2 } from '../support/etcd2.js';
import { canSpawnEtcd2 } from '../support/process-cluster.js';
import { createTestDir } from '../support/test-dir.js';

type RunningMember = { readonly member: Etcd2; readonly url: string; readonly dir: string };

async function startMember(umask = 0o022): Promise<RunningMember> {
  const dir = createTestDir();
  const [memberConfig] = await createMemberConfigs(dir, ['one']);
  const previousUmask = process.umask(umask);
  const member = spawnEtcd2(memberConfig!.args);
  process.umask(previousUmask);
  onTestFinished(() => member[Symbol.asyncDispose]());
  await member.waitForLog('ready to serve client requests');
  return { member, url: memberConfig!.url, dir };
}

function listModes(path: string): readonly (readonly [string, number])[] {
  const stats = statSync(path);
  const entry = [path, stats.mode & 0o777] as const;
  if (!stats.isDirectory()) return [entry];
  return [entry, ...readdirSync(path).flatMap((name) => listModes(join(path, name)))];
}

async function sendPartialRequest(url: string, text: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  socket.on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  socket.write(text);
  return socket;
}

describe.runIf(canSpawnEtcd2)('member security', () => {
  it('makes its files inaccessible to other users, whatever the umask', async () => {
    const { url, dir } = await startMember(0o000);
    await sendRawRequest(url, { method: 'PUT', path: '/v2/keys/a?value=1' });

    const fileModes = listModes(join(dir, 'one'));

    expect(fileModes.length).toBeGreaterThan(3);
    expect(fileModes.filter(([, mode]) => (mode & 0o077) !== 0)).toEqual([]);
  });

  it('does not leak passwords or their hashes in logs, metrics or responses', async () => {
    const { member, url } = await startMember();
    const canary = 'canary-7f3a9c';
    const putJson = (path: string, body: unknown) =>
      sendRawRequest(url, {
        method: 'PUT',
        path,
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(body),
      });
    const basicAuth = (password: string) =>
      `Basic ${Buffer.from(`root:${password}`).toString('base64')}`;

    await sendRawRequest(url, {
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
    const created = await putJson('/v2/auth/users/root', { user: 'root', password: canary });
    const mismatched = await putJson('/v2/auth/users/root', { user: 'other', password: canary });
    await sendRawRequest(url, { method: 'PUT', path: '/v2/auth/enable' });
    const headers = { Authorization: basicAuth(canary) };
    const authorized = await sendRawRequest(url, {
      method: 'GET',
      path: '/v2/auth/users/root',
      headers,
    });
    const unauthorized = await sendRawRequest(url, {
      method: 'GET',
      path: '/v2/auth/users/root',
      headers: { Authorization: basicAuth(`${canary}-wrong`) },
    });
    const malformed = await sendRawRequest(url, {
      method: 'GET',
      path: '/v2/keys/a',
      headers: { Authorization: `Basic ${canary}` },
    });
    const diagnostics = await Promise.all(
      [
        '/metrics',
        '/debug/vars',
        '/v2/stats/self',
        '/v2/stats/store',
        '/v2/keys/?recursive=true',
      ].map((path) => sendRawRequest(url, { method: 'GET', path, headers })),
    );

    expect([created.status, authorized.status, unauthorized.status]).toEqual([201, 200, 401]);
    const bodies = [created, mismatched, authorized, unauthorized, malformed, ...diagnostics].map(
      ({ body }) => body,
    );
    const encoded = Buffer.from(`root:${canary}`).toString('base64').slice(0, 16);
    for (const text of [...bodies, member.stderr(), member.stdout()]) {
      expect(text).not.toContain(canary);
      expect(text).not.toContain(encoded);
      expect(text).not.toMatch(/\$2[ab]\$/);
    }
  });

  it('keeps serving while 1,000 clients hold incomplete requests', async () => {
    const { url } = await startMember();
    const partialRequests = [
      'GET /v2/keys/a HTTP/1.1\r\nHost: a\r\nX-Slow: ',
      'PUT /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\nvalue=',
      'G',
    ];
    const sockets = await Promise.all(
      Array.from({ length: 1_000 }, (_, i) =>
        sendPartialRequest(url, partialRequests[i % partialRequests.length] ?? ''),
      ),
    );

    const putResponse = await sendRawRequest(url, { method: 'PUT', path: '/v2/keys/b?value=1' });
    const getResponse = await get(url, '/v2/keys/b');
    const unfinishedKey = await get(url, '/v2/keys/a');

    expect(sockets.filter((socket) => socket.destroyed)).toEqual([]);
    expect([putResponse.status, getResponse.status]).toEqual([201, 200]);
    // The incomplete PUT was not applied.
    expect(unfinishedKey.status).toBe(404);
  });
});
