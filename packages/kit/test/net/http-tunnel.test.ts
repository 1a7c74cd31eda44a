// Tests https requests through a proxy. The proxy runs in another thread, so that it can respond while
// the client is still setting up its request.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { issueCertificates } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { sendHttpRequest } from '../../src/net/http.js';
import type { HttpOptions } from '../../src/net/http.js';

/** Serves every tunnel itself, and resets the connection of a request for /reset. */
const proxyCode = `
const { parentPort, workerData } = require('node:worker_threads');
let tunnel;
const target = require('node:https').createServer(workerData, ({ url }, response) =>
  url === '/reset' ? tunnel.resetAndDestroy() : response.end(url));
const proxy = require('node:http').createServer().on('connect', (_, socket) => {
  tunnel = socket.on('error', () => {});
  socket.write('HTTP/1.1 200 OK\\r\\n\\r\\n');
  target.emit('connection', socket);
});
proxy.listen(0, '127.0.0.1', () => parentPort.postMessage(proxy.address().port));
`;

async function startProxy(): Promise<(path: string) => Promise<string>> {
  const hosts = ['service.test'];
  const { authority, server } = issueCertificates({ authorityName: 'ca', hosts, now: Date.now() });
  const worker = new Worker(proxyCode, { eval: true, workerData: server });
  onTestFinished(async () => {
    await worker.terminate();
  });
  const [port] = (await once(worker, 'message')) as [number];
  const options: HttpOptions = {
    dialMap: (host) => host,
    trusted: () => [authority],
    proxyFor: () => `127.0.0.1:${port}`,
    words: { service: 'the service', proxySetting: '--proxy=' },
  };
  return async (path) => {
    const url = `https://service.test${path}`;
    return String((await sendHttpRequest(options, { method: 'GET', url, bytesMax: 100 })).body);
  };
}

it('gets every response, however quickly the server starts its handshake', async () => {
  const get = await startProxy();

  for (let i = 0; i < 50; i += 1) expect(await get(`/${i}`)).toBe(`/${i}`);
});

it('rejects if the tunnel is reset', async () => {
  const get = await startProxy();

  await expect(get('/reset')).rejects.toMatchObject({ code: 'ECONNRESET' });
});
