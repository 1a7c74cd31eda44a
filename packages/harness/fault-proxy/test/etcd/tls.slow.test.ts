// Tests TLS between the application and the proxy. The members behind the proxy do not use TLS.
import { once } from 'node:events';
import { request } from 'node:https';
import type { RequestOptions } from 'node:https';
import { connect } from 'node:tls';
import { issueCertificates, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import { GrpcClient } from '../support/grpc-client.js';
import { stores } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const hosts = ['127.0.0.1', 'localhost'];
const { authority, server, issueClient } = issueCertificates({
  authorityName: 'test',
  hosts,
  now: Date.now(),
});
const clientTls = { ca: authority, ...issueClient('client') };
const tls = { ...server, ca: authority };

describe.each(stores)('the fault proxy with TLS in front of %s', (name, start) => {
  let store: TestStore;
  let proxy: FaultProxy;
  let url: string;
  beforeAll(async () => {
    store = await start();
    const killLeader = (): Promise<void> => store.stop();
    const members = [store.url];
    proxy = await FaultProxy.open({ members, clock: systemClock, killLeader, tls });
    url = proxy.urls[0]!;
  });
  afterAll(async () => {
    await proxy.close();
    await store.stop();
  });

  const put = (options: RequestOptions = clientTls): Promise<string> =>
    post(`${url}/v3/kv/put`, '{"key":"YQ=="}', options);

  it('forwards gRPC and HTTP/1.1 with and without a client certificate', async () => {
    proxy.begin();
    using clientWithCert = new GrpcClient(url, clientTls);
    using clientWithoutCert = new GrpcClient(url, { ca: authority });

    await clientWithCert.call('put', { key: 'a' });
    const { members } = await clientWithoutCert.call('memberList', {});
    await put();
    await put({ ca: authority });

    expect(members[0]?.clientUrls).toEqual([url]);
    expect(proxy.seen.filter(({ text }) => text === 'Put a')).toMatchObject([
      { answer: 'taken' },
      { answer: 'taken' },
      { answer: 'taken' },
    ]);
  });

  it.each([
    [['h2'], 'h2'],
    [['h2', 'http/1.1'], 'http/1.1'],
    [[], false],
  ])(
    'negotiates the ALPN protocol (client offers %j, result: %s)',
    async (ALPNProtocols, expected) => {
      const { hostname: host, port } = new URL(url);
      const socket = connect({ host, port: Number(port), ca: authority, ALPNProtocols });
      await once(socket, 'secureConnect');
      socket.destroy();

      expect(socket.alpnProtocol).toBe(expected);
    },
  );

  it('keeps serving after a failed handshake or a plaintext request', async () => {
    await expect(put({})).rejects.toMatchObject({ code: 'SELF_SIGNED_CERT_IN_CHAIN' });
    await expect(fetch(url.replace('https', 'http'))).rejects.toThrow('fetch failed');

    expect(await put()).toContain('revision');
  });

  it('fails only the gRPC call, but closes an HTTP/1.1 connection, on an `answer-lost` fault', async () => {
    proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'answer-lost' } });
    using client = new GrpcClient(url, clientTls);
    await expect(client.call('put', { key: 'a' })).rejects.toMatchObject({ code: 14 });
    await client.call('put', { key: 'a' });
    proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'answer-lost' } });

    await expect(put()).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  // Only real etcd can be killed. Corral's store runs in this process, so it can only shut down
  // gracefully.
  it.runIf(name === 'etcd')(
    'closes connections and refuses new ones when the member is killed',
    async () => {
      proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'leader-killed' } });
      using client = new GrpcClient(url, clientTls);

      await expect(client.call('put', { key: 'a' })).rejects.toMatchObject({ code: 14 });
      let lastError: unknown = { code: 'ECONNRESET' };
      while (isReset(lastError)) lastError = await put().catch((error: unknown) => error);
      expect(lastError).toMatchObject({ code: 'ECONNREFUSED' });
    },
  );
});

/** Whether the connection was reset, which happens until the proxy notices that the member is dead. */
function isReset(error: unknown): boolean {
  return (error as { readonly code?: string }).code === 'ECONNRESET';
}

function post(url: string, body: string, options: RequestOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { method: 'POST', agent: false, ...options }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('error', reject).on('end', () => resolve(text));
    });
    outgoing.on('error', reject).end(body);
  });
}
