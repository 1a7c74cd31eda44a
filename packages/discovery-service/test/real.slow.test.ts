// Tests the service with Debian's etcd, both as the members that bootstrap through it and as its
// backing store.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { freePorts, makeAuthority, opensslFound } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ask, newToken, register, service, tempDir } from './support/world.js';

const etcd = '/usr/bin/etcd';
const hasEtcd = existsSync(etcd);
if (!hasEtcd)
  console.log(`discovery-service: no ${etcd}, so the tests against a real etcd are skipped`);

async function startEtcd(dir: string, name: string, words: readonly string[]): Promise<string> {
  const [client = 0, peer = 0] = await freePorts(2);
  const clientUrl = `http://127.0.0.1:${client}`;
  const peerUrl = `http://127.0.0.1:${peer}`;
  const common = ['--name', name, '--data-dir', join(dir, name), '--enable-v2'];
  common.push('--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl);
  common.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl);
  if (words.length === 0) common.push('--initial-cluster', `${name}=${peerUrl}`);
  const options = { stdio: 'ignore', env: { PATH: process.env['PATH'] } } as const;
  const child = spawn(etcd, [...common, ...words], options);
  onTestFinished(async () => {
    const exited = child.exitCode === null ? once(child, 'exit') : undefined;
    child.kill('SIGKILL');
    await exited;
  });
  return clientUrl;
}

const healthy = (url: string): Promise<true> =>
  poll(
    () =>
      ask(url, '/health').then(
        (answer) => (answer.body.includes('true') ? true : undefined),
        () => undefined,
      ),
    { clock: systemClock, what: `${url} to be healthy`, timeoutMs: 50_000, intervalMaxMs: 500 },
  );

describe.runIf(hasEtcd)('with real etcd processes', () => {
  it('bootstraps three members through a token, and makes a fourth a proxy', async () => {
    const dir = tempDir();
    const { url } = await service({ tokens: [{ name: 'trio', size: 3 }] });
    const words = ['--discovery', `${url}/trio`];
    const trio: string[] = [];
    for (const name of ['infra0', 'infra1', 'infra2']) trio.push(await startEtcd(dir, name, words));
    for (const one of trio) await healthy(one);
    const fourth = await startEtcd(dir, 'infra3', words);
    await healthy(fourth);

    const members = await ask(trio[0] ?? '', '/v2/members');
    const local = await ask(fourth, '/v2/config/local/proxy');

    const { members: list } = JSON.parse(members.body) as { members: { name: string }[] };
    expect(list.map((one) => one.name).sort()).toEqual(['infra0', 'infra1', 'infra2']);
    expect([...(JSON.parse(local.body) as { endpoints: string[] }).endpoints].sort()).toEqual(
      trio.sort(),
    );
  });

  it('stores its tokens in a real etcd', async () => {
    const store = await startEtcd(tempDir(), 'store', []);
    await healthy(store);
    const { url } = await service({ etcd: store });
    const token = await newToken(url);

    const seat = await register(url, token, 'a1', 'n1=http://h:1');
    const kept = await ask(store, `/v2/keys/_etcd/registry/${token}/a1`);
    const outside = await ask(url, `/${token}/..%2f..`);

    expect(seat.status).toBe(201);
    expect(JSON.parse(kept.body)).toMatchObject({ node: { value: 'n1=http://h:1' } });
    expect([outside.status, (await ask(url, '/health')).body]).toEqual([404, 'OK']);
  });
});

describe.runIf(opensslFound)('over TLS', () => {
  it('serves with a certificate, and rejects one that does not match its key', async () => {
    const ca = makeAuthority(tempDir());
    const [one, two] = ['one', 'two'].map((name) => {
      const { cert, key } = ca.issue(name);
      return { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };
    });
    const { url, plainUrl } = await service({ tls: one!, plain: { host: '127.0.0.1', port: 0 } });

    const asked = request(`${url}/new`, { ca: readFileSync(ca.cert), agent: false }).end();
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    const token = await text(response);
    const mixed = service({ tls: { cert: one!.cert, key: two!.key } });

    expect(token.startsWith(`${url}/`)).toBe(true);
    expect(url.startsWith('https://')).toBe(true);
    expect(plainUrl).toMatch(/^http:/);
    expect((await ask(plainUrl ?? '', new URL(token).pathname)).status).toBe(200);
    await expect(mixed).rejects.toMatchObject({ code: 'E_DISCOVERY_FLAGS' });
  });
});
