// Tests the service with Debian's etcd, both as the members that bootstrap through it and as its
// backing store. Also tests TLS, and the program's output and exit codes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { poll, systemClock } from '@corral/kit';
import { freePorts, createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  sendRequest,
  createToken,
  register,
  startService,
  makeTestDir,
  waitUntil,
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

describe('over TLS', () => {
  it('serves with a certificate, and rejects one that does not match its key', async () => {
    const ca = createTestAuthority(makeTestDir());
    const [firstPair, secondPair] = ['one', 'two'].map((name) => {
      const { cert, key } = ca.issue(name);
      return { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };
    });
    const { url, plainUrl } = await startService({
      tls: firstPair!,
      plain: { host: '127.0.0.1', port: 0 },
    });

    const clientRequest = request(`${url}/new`, { ca: readFileSync(ca.cert), agent: false }).end();
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
    const token = await text(response);
    const mismatched = startService({ tls: { cert: firstPair!.cert, key: secondPair!.key } });

    expect(token.startsWith(`${url}/`)).toBe(true);
    expect(url.startsWith('https://')).toBe(true);
    expect(plainUrl).toMatch(/^http:/);
    expect((await sendRequest(plainUrl ?? '', new URL(token).pathname)).status).toBe(200);
    await expect(mismatched).rejects.toMatchObject({ code: 'E_DISCOVERY_FLAGS' });
  });
});

describe('the program', () => {
  function startProgram(...args: readonly string[]) {
    const bin = join(import.meta.dirname, '../bin/discovery-service.js');
    const child = spawn(process.execPath, [bin, '--addr=127.0.0.1:0', ...args], {
      cwd: makeTestDir(),
      env: {},
    });
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', (chunk: Buffer) => (output[stream] += chunk.toString()));
    const exitCode = once(child, 'close').then(() => child.exitCode);
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await exitCode;
    });
    return { child, output, exitCode };
  }

  it.each([
    [['--help'], 0, 'stdout', 'usage: discovery-service'],
    [['--addr=x'], 2, 'stderr', 'discovery-service: --addr x is not'],
    [['--token=a=1', '--token=a=3'], 1, 'stderr', 'discovery-service: token a exists'],
  ] as const)('with %j, exits with %i', async (args, code, stream, message) => {
    const { output, exitCode } = startProgram(...args);

    expect(await exitCode).toBe(code);
    expect(output[stream]).toContain(message);
  });

  it.each(['SIGTERM', 'SIGINT'] as const)('serves until %s, and exits with 0', async (signal) => {
    const { child, output, exitCode } = startProgram('--token=a=1');
    const readyPattern = /service is ready.*"url":"([^"]+)"/;
    await waitUntil(() => readyPattern.test(output.stderr));
    const [, url = ''] = readyPattern.exec(output.stderr) ?? [];
    expect((await sendRequest(url, '/a')).status).toBe(200);

    child.kill(signal);

    expect(await exitCode).toBe(0);
  });
});
