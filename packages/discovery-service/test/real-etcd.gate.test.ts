// Tests the service with Debian's etcd, both as the members that bootstrap through it and as its
// backing store.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  sendRequest,
  createToken,
  register,
  startService,
  makeTestDir,
} from './support/fixture.js';

const etcd = '/usr/bin/etcd';
const hasEtcd = existsSync(etcd);
if (!hasEtcd)
  console.log(`discovery-service: no ${etcd}, so the tests against a real etcd are skipped`);

async function startEtcd(dir: string, name: string, args: readonly string[]): Promise<string> {
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const clientUrl = `http://127.0.0.1:${clientPort}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const baseArgs = ['--name', name, '--data-dir', join(dir, name), '--enable-v2'];
  baseArgs.push('--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl);
  baseArgs.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl);
  if (args.length === 0) baseArgs.push('--initial-cluster', `${name}=${peerUrl}`);
  const options = { stdio: 'ignore', env: { PATH: process.env['PATH'] } } as const;
  const child = spawn(etcd, [...baseArgs, ...args], options);
  onTestFinished(async () => {
    const exited = child.exitCode === null ? once(child, 'exit') : undefined;
    child.kill('SIGKILL');
    await exited;
  });
  return clientUrl;
}

const waitUntilHealthy = (url: string): Promise<true> =>
  poll(
    () =>
      sendRequest(url, '/health').then(
        (response) => (response.body.includes('true') ? true : undefined),
        () => undefined,
      ),
    { clock: systemClock, what: `${url} to be healthy`, timeoutMs: 50_000, intervalMaxMs: 500 },
  );

describe.runIf(hasEtcd)('with real etcd processes', () => {
  it('bootstraps three members with a token, and a fourth falls back to proxy mode', async () => {
    const dir = makeTestDir();
    const { url } = await startService({ tokens: [{ name: 'trio', size: 3 }] });
    const args = ['--discovery', `${url}/trio`];
    const memberUrls: string[] = [];
    for (const name of ['infra0', 'infra1', 'infra2'])
      memberUrls.push(await startEtcd(dir, name, args));
    for (const memberUrl of memberUrls) await waitUntilHealthy(memberUrl);
    const proxyUrl = await startEtcd(dir, 'infra3', args);
    await waitUntilHealthy(proxyUrl);

    const members = await sendRequest(memberUrls[0] ?? '', '/v2/members');
    const proxyEndpoints = await sendRequest(proxyUrl, '/v2/config/local/proxy');

    const { members: list } = JSON.parse(members.body) as { members: { name: string }[] };
    expect(list.map((member) => member.name).sort()).toEqual(['infra0', 'infra1', 'infra2']);
    expect(
      [...(JSON.parse(proxyEndpoints.body) as { endpoints: string[] }).endpoints].sort(),
    ).toEqual(memberUrls.sort());
  });

  it('stores its tokens in a real etcd', async () => {
    const store = await startEtcd(makeTestDir(), 'store', []);
    await waitUntilHealthy(store);
    const { url } = await startService({ etcd: store });
    const token = await createToken(url);

    const registration = await register(url, token, 'a1', 'n1=http://h:1');
    const stored = await sendRequest(store, `/v2/keys/_etcd/registry/${token}/a1`);
    const traversal = await sendRequest(url, `/${token}/..%2f..`);

    expect(registration.status).toBe(201);
    expect(JSON.parse(stored.body)).toMatchObject({ node: { value: 'n1=http://h:1' } });
    expect([traversal.status, (await sendRequest(url, '/health')).body]).toEqual([404, 'OK']);
  });
});
