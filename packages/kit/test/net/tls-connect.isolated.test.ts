// Tests that TLS connections get their TCP options. Node cannot read an option back, so the tests
// observe the calls that set them.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, get } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectTls, createHttpsAgent } from '../../src/net/tls-connect.js';
import { createTestAuthority } from '../../src/testing/certificates.js';

/** Starts a server that never responds, so that an agent never gets to pool the connection. */
async function startSilentServer() {
  const dir = mkdtempSync(join(tmpdir(), 'corral-tls-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { cert, key } = createTestAuthority(dir);
  const server = createServer({ cert: readFileSync(cert), key: readFileSync(key) });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { host: '127.0.0.1', port, rejectUnauthorized: false };
}

/** Returns the last arguments of `setNoDelay` and `setKeepAlive` on the socket that `open` returns. */
async function observeTcpOptions(open: () => Socket | Promise<Socket>): Promise<unknown[]> {
  const spies = [
    vi.spyOn(TLSSocket.prototype, 'setNoDelay'),
    vi.spyOn(TLSSocket.prototype, 'setKeepAlive'),
  ];
  onTestFinished(() => void vi.restoreAllMocks());
  const socket = await open();
  await once(socket, 'secureConnect');
  socket.destroy();
  return spies.map(({ mock }) => mock.calls[mock.contexts.lastIndexOf(socket)]);
}

it.each([
  [{}, undefined],
  [{ keepAlive: true, keepAliveInitialDelay: 2_000 }, [true, 2_000]],
])('connectTls with %j sets TCP_NODELAY, and keep-alive to %j', async (options, keepAlive) => {
  const target = await startSilentServer();

  const calls = await observeTcpOptions(() => connectTls({ ...target, ...options }));

  expect(calls).toEqual([[true], keepAlive]);
});

it.each([
  [{}, undefined],
  [{ keepAlive: true }, [true, 1_000]],
])('an agent with %j sets TCP_NODELAY, and keep-alive to %j', async (options, keepAlive) => {
  const target = await startSilentServer();

  const calls = await observeTcpOptions(async () => {
    const request = get({ ...target, agent: createHttpsAgent(options) });
    request.on('error', () => undefined);
    return ((await once(request, 'socket')) as [Socket])[0];
  });

  expect(calls).toEqual([[true], keepAlive]);
});
