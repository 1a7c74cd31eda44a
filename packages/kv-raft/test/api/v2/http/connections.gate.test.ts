// Tests which connections are kept and which are closed when the connection limit is reached.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket, connect } from 'node:net';
import { ConnectionTracker } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ClientListeners } from '../../../../src/api/listeners.js';
import { get } from '../../../support/api/exchange.js';

type Limits = Parameters<typeof ClientListeners.bind>[1];

/** Starts a listener that responds to every path, but never finishes the response to /held. */
async function startListener(limits: Partial<Limits>): Promise<{ readonly url: string }> {
  const listeners = await ClientListeners.bind([{ host: '127.0.0.1', port: 0, secure: false }], {
    most: 1_000,
    mostPerAddress: 0,
    headBytes: 0,
    ...limits,
  });
  onTestFinished(() => listeners.close());
  listeners.serve((request, response) => {
    if (request.url !== '/held') response.end('here');
    else response.flushHeaders();
  });
  return { url: `http://127.0.0.1:${listeners.addresses[0]!.port}` };
}

type Client = { readonly socket: Socket; readonly closed: Promise<unknown>; text: string };

async function dial(url: string, text: string): Promise<Client> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  socket.on('error', () => undefined);
  const client = { socket, closed: once(socket, 'close'), text: '' };
  socket.on('data', (chunk: Buffer) => (client.text += chunk.toString('latin1')));
  await once(socket, 'connect');
  socket.write(text);
  return client;
}

/** A socket that appears to be connected from `remoteAddress`, port 9, to `localPort`. */
function fakeSocket(localPort = 1, remoteAddress = '10.0.0.1'): Socket {
  const addresses = { localAddress: '10.0.0.9', localPort, remoteAddress, remotePort: 9 };
  return Object.defineProperties(
    new Socket(),
    Object.fromEntries(Object.entries(addresses).map(([name, value]) => [name, { value }])),
  );
}

const destroyedFlags = (sockets: readonly Socket[]): readonly boolean[] =>
  sockets.map(({ destroyed }) => destroyed);

const heldRequest = 'GET /held HTTP/1.1\r\nHost: a\r\n\r\n';

/** A script that opens `count` connections and prints how many succeeded. It gives up after 10 s. */
const connectManyScript = `
  const [port, count] = process.argv.slice(1).map(Number);
  let up = 0;
  const end = () => { console.log(up); process.exit(); };
  setTimeout(end, 10_000);
  for (let i = 0; i < count; i += 1) {
    require('node:net').connect(port, '127.0.0.1', () => (up += 1) === count && end());
  }`;

describe('a burst of connections', () => {
  it('waits in the listen backlog while the server is busy, as in etcd', async () => {
    const { url } = await startListener({});
    const { port } = new URL(url);

    // The server cannot accept any connections during this synchronous call, because it runs in the
    // same process.
    const connectedCount = execFileSync(process.execPath, [
      '-e',
      connectManyScript,
      port,
      '1000',
    ]).toString();

    expect(Number(connectedCount)).toBe(1_000);
  });
});

describe('the connection limit', () => {
  it('closes the oldest connection with an incomplete request', async () => {
    const { url } = await startListener({ most: 3 });
    const watch = await dial(url, heldRequest);
    await once(watch.socket, 'data');
    const slow = await dial(url, 'GET / HT');
    const body = 'PUT /held HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n1';
    const slowBody = await dial(url, body);

    const first = await get(url, '/');
    await slow.closed;
    const destroyedAfterFirst = [watch, slowBody].map(({ socket }) => socket.destroyed);
    await once((await dial(url, heldRequest)).socket, 'data');
    const second = await get(url, '/');
    await slowBody.closed;

    expect([first.body, second.body]).toEqual(['here', 'here']);
    expect(destroyedAfterFirst).toEqual([false, false]);
    expect(watch.socket.destroyed).toBe(false);
  });

  it('evicts one connection for each new one in a burst', () => {
    const connections = new ConnectionTracker({ most: 2, mostPerAddress: 0 });
    const sockets = [1, 2, 3, 4, 5].map((port) => fakeSocket(port));

    for (const socket of sockets) connections.add(socket);

    expect(destroyedFlags(sockets)).toEqual([true, true, true, false, false]);
  });

  it('keeps a connection whose watch was pipelined after another request', async () => {
    const { url } = await startListener({ most: 1 });
    const client = await dial(url, `GET / HTTP/1.1\r\nHost: a\r\n\r\n${heldRequest}`);
    while (client.text.split('HTTP/1.1 200').length < 3) await once(client.socket, 'data');

    await expect(get(url, '/')).rejects.toThrow(/ECONNRESET|socket hang up/);

    expect(client.socket.destroyed).toBe(false);
  });

  it('evicts an idle client whose request body finished after the response was sent', async () => {
    const { url } = await startListener({ most: 1 });
    const body = 'PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n1';
    const client = await dial(url, body);
    while (!client.text.endsWith('here')) await once(client.socket, 'data');
    client.socket.write('2');

    const next = await get(url, '/');

    await client.closed;
    expect(next.body).toBe('here');
  });

  it('distinguishes TLS connections that differ only in their local port', () => {
    const connections = new ConnectionTracker({ most: 2, mostPerAddress: 0 });
    const sockets = [fakeSocket(1), fakeSocket(2), fakeSocket(3)];
    const secure = fakeSocket(1);

    for (const socket of sockets.slice(0, 2)) connections.add(socket);
    connections.secured(secure);
    const request = new IncomingMessage(secure);
    connections.asked(request, new ServerResponse(request));
    connections.add(sockets[2]!);

    expect(destroyedFlags(sockets)).toEqual([false, true, false]);
  });

  it('counts the IPv6 addresses of one /64 network as one client', () => {
    const connections = new ConnectionTracker({ most: 9, mostPerAddress: 1 });
    const addresses = ['2001:db8::1', '2001:db8::2:3', '2001:db8:0:1::1', '::1', '::ffff:10.0.0.1'];
    const sockets = [...addresses, '::ffff:10.0.0.2'].map((address) => fakeSocket(1, address));

    for (const socket of sockets) connections.add(socket);

    expect(destroyedFlags(sockets)).toEqual([false, true, false, false, false, false]);
  });

  it('rejects a second connection from an address until the first has closed', async () => {
    const { url } = await startListener({ mostPerAddress: 1 });
    const first = await dial(url, 'GET / HT');

    await expect(get(url, '/')).rejects.toThrow(/ECONNRESET|socket hang up/);
    first.socket.destroy();
    await first.closed;

    // Retry, because the server notices the closed connection slightly later than the client.
    let response = await get(url, '/').catch(() => undefined);
    while (response === undefined) response = await get(url, '/').catch(() => undefined);
    expect(response.body).toBe('here');
  });
});

describe('before the member is ready', () => {
  const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

  async function bindUnready(): Promise<{ listeners: ClientListeners; url: string }> {
    const limits = { most: 1_000, mostPerAddress: 0, headBytes: 0, http2: true };
    const address = { host: '127.0.0.1', port: 0, secure: false };
    const listeners = await ClientListeners.bind([address], limits);
    onTestFinished(() => listeners.close());
    listeners.serveEarly('/early', (_request, response) => response.end('early'));
    return { listeners, url: `http://127.0.0.1:${listeners.addresses[0]!.port}` };
  }

  it.each([
    ['a health check', 'GET /health HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a write', 'PUT /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\n\r\nvalue=1'],
    ['pipelined requests', heldRequest.repeat(2)],
    ['a request after a probe', `GET /early HTTP/1.1\r\nHost: a\r\n\r\n${heldRequest}`],
    ['HTTP/2', preface],
  ])('closes the connection of a client that has given up on %s', async (_, text) => {
    const { listeners, url } = await bindUnready();
    const client = await dial(url, text);

    client.socket.end();

    await expect.poll(() => client.socket.closed).toBe(true);
    const served: unknown[] = [];
    listeners.serve(
      (request) => served.push(request.url),
      undefined,
      (_socket, bytes) => served.push(bytes),
    );
    expect(served).toEqual([]);
  });

  it('responds to a queued request if its client half-closes once the member is ready', async () => {
    const { listeners, url } = await bindUnready();
    const client = await dial(url, heldRequest);
    // This round trip shows that the first request has been read.
    await get(url, '/early');

    listeners.serve(({ socket }, response) => socket.once('end', () => response.end('late')));
    client.socket.end();

    await client.closed;
    expect(client.text).toContain('late');
  });

  it('serves each client that still waits once, beside one that has given up', async () => {
    const { listeners, url } = await bindUnready();
    const toRequest = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`;
    const clients: Client[] = [];
    for (const name of ['/a', '/gone', '/b'])
      for (const text of [toRequest(name), preface + name]) {
        clients.push(await dial(url, text));
        await get(url, '/early');
      }
    for (const { socket, closed } of clients.slice(2, 4)) {
      socket.end();
      await closed;
    }
    // This handles none of the queued requests, so they must stay in the queue.
    listeners.serveEarly('/other', (_request, response) => response.end());

    const served: unknown[] = [];
    for (let i = 0; i < 2; i += 1)
      listeners.serve(
        (request) => served.push(request.url),
        undefined,
        (_socket, bytes) => served.push(bytes.toString()),
      );

    expect(served.sort()).toEqual(['/a', '/b', `${preface}/a`, `${preface}/b`]);
  });

  it('keeps all bytes of a waiting HTTP/2 connection, in order', async () => {
    const { listeners, url } = await bindUnready();
    const frames = Array.from({ length: 100_000 }, (_, i) => i).join();
    const client = await dial(url, preface);
    await get(url, '/early');
    client.socket.write(frames);
    await get(url, '/early');

    let received = '';
    listeners.serve(
      () => undefined,
      undefined,
      (socket, firstBytes) => {
        received += firstBytes.toString();
        socket.on('data', (chunk: Buffer) => (received += chunk.toString())).resume();
      },
    );

    await expect.poll(() => received === preface + frames).toBe(true);
  });
});
