// Starts envtest's etcd lazily. The API server uses Corral's store instead, so this port usually
// gets only a health check, which is answered here. Any other request starts the real etcd.
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import type { OnDemandPorts } from './messages.js';

const healthBody = '{"health":"true","reason":""}';
const healthResponse = [
  'HTTP/1.1 200 OK',
  'Content-Type: application/json',
  `Content-Length: ${healthBody.length}`,
  'Connection: close',
  '',
  healthBody,
].join('\r\n');
const retryMs = 20;

export function serveOnDemand({ host, port, realPort }: OnDemandPorts, start: () => void): Server {
  let isStarted = false;
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    client.on('error', () => client.destroy());
    client.once('data', (firstChunk: Buffer) => {
      if (!isStarted && firstChunk.toString('latin1').startsWith('GET /health ')) {
        client.end(healthResponse);
        return;
      }
      if (!isStarted) start();
      isStarted = true;
      client.pause().unshift(firstChunk);
      forward(client, realPort);
    });
  });
  return server.listen({ host, port });
}

/**
 * Pipes `client` to etcd, retrying the connection until etcd is listening. If etcd fails to start,
 * this process exits too.
 */
function forward(client: Socket, port: number): void {
  if (client.destroyed) return;
  const upstream = connect({ host: '127.0.0.1', port, noDelay: true, allowHalfOpen: true });
  // Import lazily to keep the shim's startup fast, because every test run waits for it.
  const retry = (): void =>
    void import('@corral/kit').then(({ systemClock }) =>
      systemClock.setTimer(retryMs, () => forward(client, port)),
    );
  upstream.once('error', retry).once('connect', () => {
    upstream.off('error', retry).on('error', () => client.destroy());
    client.once('close', () => upstream.destroy());
    client.pipe(upstream).pipe(client);
  });
}
