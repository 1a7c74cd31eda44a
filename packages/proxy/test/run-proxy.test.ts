// Tests that the command line reaches the running proxy: its peers, mode, timeouts and certificates.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { Server } from 'node:net';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { seededPrng } from '@corral/kit';
import {
  ManualClock,
  RecordingLog,
  connectionRefusedUrl,
  createTestAuthority,
} from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { readProxyConfig } from '../src/config.js';
import { findPeers, runProxy } from '../src/run-proxy.js';
import { peersFile, saveClusterId, savePeerUrls } from '../src/saved-cluster.js';
import {
  makeTestDir,
  sendRequest,
  startMember,
  startNamedMember,
  startPeer,
  startRawMember,
  toMemberInfo,
  waitUntil,
} from './support/fixture.js';
import { RawClient } from './support/raw-client.js';

function createOptions(...flags: readonly string[]) {
  const args = [`-data-dir=${makeTestDir()}`, '-listen-client-urls=http://127.0.0.1:0', ...flags];
  const result = readProxyConfig(args, {});
  if (result.kind !== 'config') throw new Error(JSON.stringify(result));
  return {
    config: result.config,
    clock: new ManualClock({ wallTime: Date.now() }),
    prng: seededPrng(1),
    logger: new RecordingLog(),
    dialMap: () => '127.0.0.1',
    trusted: () => [],
  };
}

async function start(options: ReturnType<typeof createOptions>) {
  const proxy = await runProxy(options, await findPeers(options));
  onTestFinished(async () => {
    await Promise.all([proxy.close(), options.clock.advance(2_000)]);
  });
  const messages = (): string[] => options.logger.lines.map(({ message }) => message);
  return { proxy, url: proxy.urls[0] ?? '', clock: options.clock, messages };
}

async function startFor(memberUrls: readonly string[], ...flags: readonly string[]) {
  const peer = await startPeer(() => memberUrls.map((url) => toMemberInfo(url, peer.url)));
  return start(createOptions(`-initial-cluster=n=${peer.url}`, ...flags));
}

function connectTlsClient(url: string, caFile: string) {
  const port = Number(new URL(url).port);
  const client = connect({ host: '127.0.0.1', port, ca: readFileSync(caFile) });
  onTestFinished(() => void client.destroy());
  return client;
}

describe('finding the peers', () => {
  it('returns the members that have registered at -discovery', async () => {
    const nodes = [
      { key: '/token/a1', value: 'n=http://127.0.0.1:1', createdIndex: 2, modifiedIndex: 2 },
    ];
    const service = await startMember((response, { url }) => {
      const node = url.includes('/size')
        ? { key: '/token/_config/size', value: '1' }
        : { key: '/token', dir: true, nodes };
      response.setHeader('X-Etcd-Index', 2).end(JSON.stringify({ action: 'get', node }));
    });

    const peerUrls = await findPeers(createOptions(`-discovery=${service.url}/token`));

    expect(peerUrls).toEqual(['http://127.0.0.1:1']);
  });

  it('needs no discovery service if peers are saved', async () => {
    const options = createOptions(`-discovery=${await connectionRefusedUrl()}/token`);
    savePeerUrls(options.config.dataDir, ['http://127.0.0.1:1']);

    expect(await findPeers(options)).toEqual([]);
  });

  it('refuses to start with an empty saved list and no flags', () => {
    const dataDir = makeTestDir();
    savePeerUrls(dataDir, []);

    expect(() => createOptions(`-data-dir=${dataDir}`)).toThrow('no cluster to forward to');
  });

  it('names a damaged list of saved peers', async () => {
    const dataDir = makeTestDir();
    savePeerUrls(dataDir, []);
    writeFileSync(peersFile(dataDir), '{');

    await expect(findPeers(createOptions(`-data-dir=${dataDir}`))).rejects.toThrow(
      `cannot read ${peersFile(dataDir)}`,
    );
  });

  it('uses the flags if the saved list is empty', async () => {
    const options = createOptions('-initial-cluster=n=http://127.0.0.1:1');
    savePeerUrls(options.config.dataDir, []);

    expect(await findPeers(options)).toEqual(['http://127.0.0.1:1']);
  });

  it('falls back to the flags if no saved peer responds', async () => {
    const member = await startNamedMember('a');
    const peer = await startPeer(
      () => [toMemberInfo(member.url, peer.url)],
      () => 'aa',
    );
    const options = createOptions(`-initial-cluster=n=${peer.url}`);
    savePeerUrls(options.config.dataDir, [await connectionRefusedUrl()]);
    saveClusterId(options.config.dataDir, 'aa');
    const { proxy, clock } = await start(options);

    await clock.advance(100);

    await waitUntil(() => proxy.endpoints().includes(member.url));
  });
});

it.each([
  ['on', 200],
  ['readonly', 501],
])('with -proxy=%s, responds to a write with %i', async (mode, status) => {
  const { url } = await startFor([(await startNamedMember('a')).url], `-proxy=${mode}`);

  expect(await sendRequest(url, '/v2/keys/a', { method: 'PUT' })).toMatchObject({ status });
});

it('fails if its port is in use', async () => {
  const occupant = await startNamedMember('a');

  await expect(startFor([], `-listen-client-urls=${occupant.url}`)).rejects.toMatchObject({
    message: `listen tcp ${new URL(occupant.url).host}: bind: address already in use`,
  });
});

describe('intervals and timeouts', () => {
  it('skips a failed member for -proxy-failure-wait', async () => {
    const { url, proxy, clock } = await startFor(
      [await connectionRefusedUrl()],
      '-proxy-failure-wait=70',
    );
    await sendRequest(url, '/a');

    await clock.advance(69);
    expect(proxy.endpoints()).toHaveLength(0);
    await clock.advance(1);
    expect(proxy.endpoints()).toHaveLength(1);
  });

  it('finds a new member after -proxy-refresh-interval', async () => {
    const urls = [(await startNamedMember('a')).url];
    const { proxy, clock } = await startFor(urls, '-proxy-refresh-interval=70');
    urls.push((await startNamedMember('b')).url);

    await clock.advance(70);

    await waitUntil(() => proxy.endpoints().length === 2);
  });

  it('gives up on a TLS handshake after -proxy-dial-timeout', async () => {
    const frozen = await startRawMember((socket) => void socket.resume());
    const memberUrl = frozen.url.replace('http:', 'https:');
    const { url, clock, messages } = await startFor([memberUrl], '-proxy-dial-timeout=70');
    // The first connection is the probe's, which times out after 1 s.
    await clock.advance(1_000);
    const pending = sendRequest(url, '/v2/keys/a', { method: 'PUT' });
    await waitUntil(() => frozen.acceptedCount() === 2);

    await clock.advance(70);

    expect((await pending).text).toBe(
      '{"message":"proxy: unable to get response from 1 endpoint(s)"}',
    );
    expect(messages()).toContain(`failed to direct request to ${memberUrl}: dial timed out`);
  });

  it('gives up on a silent member after -proxy-read-timeout', async () => {
    const silent = await startMember(() => undefined);
    const { url, messages } = await startFor(
      [silent.url],
      '-proxy-read-timeout=1',
      '-proxy-dial-timeout=0',
    );

    await sendRequest(url, '/v2/keys/a');

    expect(messages()).toContain(`failed to direct request to ${silent.url}: read timed out`);
  });

  it('gives up on a member that does not read after -proxy-write-timeout', async () => {
    const stuck = await startRawMember((socket) => void socket.pause());
    const { url, messages } = await startFor([stuck.url], '-proxy-write-timeout=1');

    await sendRequest(url, '/v2/keys/a', { method: 'PUT', body: Buffer.alloc(10 * 1024 * 1024) });

    expect(messages()).toContain(`failed to direct request to ${stuck.url}: write timed out`);
  });
});

it.each([
  ['localhost', '200 OK'],
  ['other.localhost', '502 Bad Gateway'],
])(
  'with mutual TLS to a member at %s that has a certificate for localhost, returns %s',
  async (host, status) => {
    const authority = createTestAuthority(makeTestDir());
    const { cert, key } = authority.issue('node');
    const ca = readFileSync(authority.cert);
    const tls = { ca, cert: readFileSync(cert), key: readFileSync(key), requestCert: true };
    const member = createServer(tls, (_request, response) => response.end());
    await once(member.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void member.close());
    const { url } = await startFor(
      [`https://${host}:${(member.address() as AddressInfo).port}`],
      '-listen-client-urls=https://127.0.0.1:0',
      `-cert-file=${cert}`,
      `-key-file=${key}`,
      `-peer-cert-file=${cert}`,
      `-peer-key-file=${key}`,
      `-peer-trusted-ca-file=${authority.cert}`,
    );

    const client = connectTlsClient(url, authority.cert);
    client.write('GET /version HTTP/1.0\r\n\r\n');

    expect(await text(client)).toContain(`HTTP/1.1 ${status}\r\n`);
  },
);

describe('with a certificate', () => {
  async function createTlsOptions(...flags: readonly string[]) {
    const authority = createTestAuthority(makeTestDir());
    const { cert, key } = authority.issue('node');
    const options = createOptions(
      `-initial-cluster=n=${await connectionRefusedUrl()}`,
      '-listen-client-urls=https://127.0.0.1:0',
      ...['', 'peer-'].flatMap((side) => [`-${side}cert-file=${cert}`, `-${side}key-file=${key}`]),
      ...flags,
    );
    return { authority, options };
  }

  it('serves a renewed certificate without a restart', async () => {
    const { authority, options } = await createTlsOptions();
    const { url, clock } = await start(options);
    authority.issue('node', { san: 'IP:127.0.0.1,DNS:renewed.test' });
    await clock.advance(10_000);

    const client = connectTlsClient(url, authority.cert);
    await once(client, 'secureConnect');

    expect(client.getPeerCertificate().subjectaltname).toContain('renewed.test');
  });

  it.each(['http', 'https'])('sets TCP_NODELAY for %s clients', async (scheme) => {
    const { options } = await createTlsOptions(`-listen-client-urls=${scheme}://127.0.0.1:0`);
    using listen = vi.spyOn(Server.prototype, 'listen');

    await start(options);

    // Node cannot read the option from a socket. A server applies this field to each connection.
    expect(listen.mock.contexts[0]).toHaveProperty('noDelay', true);
  });

  it('leaves no client and no timer after close()', async () => {
    const { authority, options } = await createTlsOptions();
    const { url, proxy, clock } = await start(options);
    const silentClient = new RawClient(url);
    const client = connectTlsClient(url, authority.cert);
    client.on('error', () => undefined).write('GET /a HTTP/1.1\r\nHost: x\r\n\r\n');
    await once(client, 'data');

    await proxy.close();

    expect(clock.pendingTimers).toBe(0);
    await waitUntil(() => silentClient.isClosed && client.destroyed);
  });

  it('leaves no timer after a failed start', async () => {
    const { options } = await createTlsOptions(
      `-listen-client-urls=${(await startNamedMember('a')).url}`,
    );

    await expect(start(options)).rejects.toThrow('address already in use');
    expect(options.clock.pendingTimers).toBe(0);
  });
});
