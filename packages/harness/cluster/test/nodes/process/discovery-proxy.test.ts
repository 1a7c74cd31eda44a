// Tests the local replacement for the public discovery service. It connects as etcd2 does, with
// CONNECT through the proxy and then TLS.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as tlsConnect } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { issueCertificates } from '@corral/kit';
import { publicHost } from '../../../src/model/plan/discovery-url.js';
import { startDiscoveryProxy } from '../../../src/nodes/process/discovery/discovery-proxy.js';

const now = Date.parse('2026-05-01T12:00:00Z');

async function openTunnel(port: number, host: string): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port });
  onTestFinished(() => void socket.destroy());
  socket.write(`CONNECT ${host}:443 HTTP/1.1\r\nHost: ${host}:443\r\n\r\n`);
  const [response] = (await once(socket, 'data')) as [Buffer];
  expect(response.toString()).toMatch(/^HTTP\/1.1 200 /);
  return socket;
}

describe('the certificates of a cluster', () => {
  it('are signed by the CA and valid for the given hosts for ten years', () => {
    const { authority: caCert, server } = issueCertificates({
      authorityName: 'Corral demo',
      hosts: [publicHost, 'other.example'],
      now,
    });

    const ca = new X509Certificate(caCert);
    const leaf = new X509Certificate(server.cert);
    expect(ca.ca).toBe(true);
    expect(leaf.ca).toBe(false);
    expect(leaf.verify(ca.publicKey)).toBe(true);
    expect(leaf.checkHost(publicHost)).toBe(publicHost);
    expect(leaf.checkHost('other.example')).toBe('other.example');
    expect(leaf.checkHost('elsewhere.example')).toBeUndefined();
    expect(Date.parse(leaf.validFrom)).toBeLessThan(now);
    expect(Date.parse(leaf.validTo)).toBeGreaterThan(now + 9 * 365 * 86_400_000);
  });
});

describe('the discovery proxy', () => {
  it('holds a request until the service is ready', async () => {
    const { server } = issueCertificates({
      authorityName: 'Corral demo',
      hosts: [publicHost],
      now,
    });
    let isReady = false;
    let markReady = (): void => undefined;
    const service = await startDiscoveryProxy({
      certificate: server,
      handle: (_request, response) => response.end(isReady ? 'ready' : 'too early'),
      port: 0,
      whenReady: () => new Promise<void>((resolve) => (markReady = resolve)),
    });
    onTestFinished(() => service.close());
    const socket = connect({ host: '127.0.0.1', port: service.port });
    onTestFinished(() => void socket.destroy());
    const response = once(socket, 'data');
    await new Promise((resolve) =>
      socket.write(`GET http://${publicHost}/ HTTP/1.0\r\n\r\n`, resolve),
    );
    // Without the hold, the proxy accepts, reads and responds within these event-loop iterations.
    for (let i = 0; i < 10; i += 1) await new Promise(setImmediate);

    isReady = true;
    markReady();

    expect(String(await response)).toMatch(/\r\n\r\nready$/);
  });

  it('serves the public host name with a certificate from the cluster CA', async () => {
    const { authority: caCert, server } = issueCertificates({
      authorityName: 'Corral demo',
      hosts: [publicHost],
      now: Date.now(),
    });
    const service = await startDiscoveryProxy({
      certificate: server,
      handle: (request, response) => response.end(`asked for ${request.url ?? ''}`),
      port: 0,
    });
    onTestFinished(() => service.close());

    const socket = await openTunnel(service.port, publicHost);
    const tlsSocket = tlsConnect({ socket, servername: publicHost, ca: caCert });
    await once(tlsSocket, 'secureConnect');
    tlsSocket.write(`GET /token HTTP/1.1\r\nHost: ${publicHost}\r\nConnection: close\r\n\r\n`);
    let text = '';
    tlsSocket.on('data', (data: Buffer) => (text += data.toString()));
    await once(tlsSocket, 'close');

    expect(tlsSocket.authorized).toBe(true);
    expect(text).toContain('asked for /token');
  });

  it("has a certificate that another cluster's CA does not verify", async () => {
    const clusterCerts = issueCertificates({
      authorityName: 'a',
      hosts: [publicHost],
      now: Date.now(),
    });
    const otherCerts = issueCertificates({
      authorityName: 'b',
      hosts: [publicHost],
      now: Date.now(),
    });
    const service = await startDiscoveryProxy({
      certificate: clusterCerts.server,
      handle: (_request, response) => response.end(),
      port: 0,
    });
    onTestFinished(() => service.close());

    const socket = await openTunnel(service.port, publicHost);
    const tlsSocket = tlsConnect({ socket, servername: publicHost, ca: otherCerts.authority });

    await expect(once(tlsSocket, 'secureConnect')).rejects.toThrow(/verify|signature|issuer/);
  });

  it.each([
    ['GET https://elsewhere.example/ HTTP/1.1', '400'],
    ['GET ftp://elsewhere.example/ HTTP/1.1', '400'],
    ['CONNECT 127.0.0.1:99999 HTTP/1.1', '400'],
    ['CONNECT 127.0.0.1:none HTTP/1.1', '400'],
    ['CONNECT [::1]:1 HTTP/1.1', '502'],
    ['CONNECT 127.0.0.1:1 HTTP/1.1', '502'],
  ])('responds to %s with %s', async (line, status) => {
    const { server } = issueCertificates({ authorityName: 'a', hosts: [publicHost], now });
    const service = await startDiscoveryProxy({
      certificate: server,
      handle: (_request, response) => response.end(),
      port: 0,
    });
    onTestFinished(() => service.close());

    const socket = connect({ host: '127.0.0.1', port: service.port });
    onTestFinished(() => void socket.destroy());
    socket.write(`${line}\r\nHost: x\r\n\r\n`);
    const [response] = (await once(socket, 'data')) as [Buffer];

    expect(response.toString().split(' ')[1]).toBe(status);
  });
});
