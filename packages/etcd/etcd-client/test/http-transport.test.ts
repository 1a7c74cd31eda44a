// Tests single HTTP requests: when a request counts as sent, and that it leaks no listeners or
// connections.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HttpTransport } from '../src/http-transport.js';
import type { ConnectionOptions } from '../src/http-transport.js';
import { fakeTlsWithNewCa, fakeMember, fakeTcp } from './support/fakes.js';

function createConnections(options: ConnectionOptions = {}): HttpTransport {
  const pool = new HttpTransport(options);
  onTestFinished(() => pool.close());
  return pool;
}

/** A server that closes each connection 100 ms after a request, and responds with its connection count. */
const closingServer = `
  const { parentPort, workerData } = require('node:worker_threads');
  let connections = 0;
  const server = require('node:http').createServer((request, response) => {
    request.resume().on('end', () => response.end(String(connections)));
    setTimeout(() => {
      request.socket.end(() => {
        Atomics.store(workerData, 0, 1);
        Atomics.notify(workerData, 0);
      });
    }, 100);
  });
  server.on('connection', () => (connections += 1));
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
`;

/**
 * Node does not expose a signal's listener count, so this wraps `addEventListener` and
 * `removeEventListener` to track it.
 */
function trackListenerCount(signal: AbortSignal): () => number {
  let count = 0;
  const add = signal.addEventListener.bind(signal);
  const remove = signal.removeEventListener.bind(signal);
  signal.addEventListener = (...args: Parameters<typeof add>): void => {
    count += 1;
    add(...args);
  };
  signal.removeEventListener = (...args: Parameters<typeof remove>): void => {
    count -= 1;
    remove(...args);
  };
  return () => count;
}

describe('HttpTransport.exchange', () => {
  it('removes its abort listener whether the request succeeds or fails', async () => {
    const controller = new AbortController();
    const listeners = trackListenerCount(controller.signal);
    const healthy = await fakeMember((response) => response.end('x'));
    const broken = await fakeMember((response) => response.socket?.destroy());
    const pool = createConnections();
    const request = { method: 'GET', path: '/', signal: controller.signal } as const;

    for (let i = 0; i < 20; i += 1) {
      await pool.exchange(healthy.url, { ...request, timeoutMs: 60_000 });
      await pool.exchange(broken.url, { ...request, timeoutMs: 60_000 });
      await pool.exchange('nonsense', request);
    }

    expect(listeners()).toBe(0);
  });

  it('does not write to a connection that the server closed while this process was busy', async () => {
    const closed = new Int32Array(new SharedArrayBuffer(4));
    // The server needs its own thread, because this thread blocks in `Atomics.wait`.
    const server = new Worker(closingServer, { eval: true, workerData: closed });
    onTestFinished(async () => {
      await server.terminate();
    });
    const [port] = (await once(server, 'message')) as [number];
    const pool = createConnections();
    const write = { method: 'PUT', path: '/', body: 'x' } as const;
    await pool.exchange(`http://127.0.0.1:${port}`, write);
    Atomics.wait(closed, 0, 0);

    const second = await pool.exchange(`http://127.0.0.1:${port}`, write);

    expect(second).toMatchObject({ ok: true, answer: { body: '2' } });
  });

  it('reuses its connection', async () => {
    const member = await fakeMember((response) => response.end('x'));
    const pool = createConnections();

    for (let i = 0; i < 5; i += 1) await pool.exchange(member.url, { method: 'GET', path: '/' });

    expect(member.connections()).toBe(1);
  });

  it('does not time out just because this process was too busy to poll its sockets', async () => {
    const member = await fakeMember((response) => response.end('x'));
    const pool = createConnections({ dialTimeoutMs: 50 });

    const result = pool.exchange(member.url, { method: 'GET', path: '/' });
    const busyUntil = performance.now() + 100;
    while (performance.now() < busyUntil);

    await expect(result).resolves.toMatchObject({ ok: true });
  });

  it('times out if the response body is still incomplete at the deadline', async () => {
    const member = await fakeMember((response) => {
      response.writeHead(200);
      response.write('beginning');
    });

    const result = await createConnections().exchange(member.url, {
      method: 'GET',
      path: '/',
      // Callers pass their remaining time, which is rarely an integer.
      timeoutMs: 200.25,
    });

    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'unknown', error: { message: 'no response within 200 ms' } },
    });
  });

  it('sends nothing if the signal is already aborted', async () => {
    const member = await fakeMember((response) => response.end('x'));
    const signal = AbortSignal.abort(new Error('never mind'));

    const result = await createConnections().exchange(member.url, {
      method: 'PUT',
      path: '/',
      signal,
    });

    expect(result).toMatchObject({ ok: false, failure: { kind: 'aborted' } });
    expect(member.connections()).toBe(0);
  });

  it('closes the connection when the request is aborted', async () => {
    const closed = new Promise<void>((resolve) => {
      void fakeMember((response) => {
        response.writeHead(200);
        response.write('{');
        response.socket?.on('close', () => resolve());
      }).then(async (member) => {
        const controller = new AbortController();
        const request = { method: 'GET', path: '/', signal: controller.signal } as const;
        const result = createConnections().exchange(member.url, request);
        while (member.requests.length === 0) await new Promise((resolve) => setImmediate(resolve));
        controller.abort(new Error('enough'));
        await result;
      });
    });

    await expect(closed).resolves.toBeUndefined();
  });
});

describe('HttpTransport.exchange over TLS', () => {
  /** Starts a server with a certificate for 127.0.0.1 that is signed by `ca`. */
  async function tlsServer(): Promise<{ url: string; ca: string; requests: () => number }> {
    let requests = 0;
    const { url, ca } = await fakeTlsWithNewCa({ san: 'IP:127.0.0.1' }, (request, response) => {
      requests += 1;
      request.resume();
      request.on('end', () => response.end('hello'));
    });
    return { url, ca: readFileSync(ca, 'utf8'), requests: () => requests };
  }

  it('succeeds when the certificate is trusted', async () => {
    const { url, ca } = await tlsServer();

    const result = await createConnections({ ca: [ca] }).exchange(url, {
      method: 'GET',
      path: '/',
    });

    expect(result).toMatchObject({ ok: true, answer: { status: 200, body: 'hello' } });
  });

  it('classifies an untrusted certificate as "not-sent", so that writes can fail over', async () => {
    const { url, requests } = await tlsServer();

    const result = await createConnections().exchange(url, {
      method: 'PUT',
      path: '/',
      body: 'value=1',
    });

    expect(result).toMatchObject({ ok: false, failure: { kind: 'not-sent' } });
    expect(requests()).toBe(0);
  });

  it('classifies a TLS handshake that times out as "not-sent"', async () => {
    const { url } = await fakeTcp(() => undefined);
    const pool = createConnections({ dialTimeoutMs: 300 });

    const result = await pool.exchange(url.replace('http:', 'https:'), {
      method: 'PUT',
      path: '/',
      body: 'value=1',
    });

    expect(result).toMatchObject({
      ok: false,
      failure: { kind: 'not-sent', error: { message: 'dial timed out' } },
    });
  });

  it("verifies the certificate against the endpoint's name, not the dialed address", async () => {
    const { url, ca } = await tlsServer();
    const pool = createConnections({ ca: [ca], dialMap: () => '127.0.0.1' });

    const result = await pool.exchange(url.replace('127.0.0.1', 'n1.test'), {
      method: 'GET',
      path: '/',
    });

    expect(result).toMatchObject({ ok: false, failure: { kind: 'not-sent' } });
  });
});
