// Tests when the pool reuses and closes connections, and what it tells the listener of a request.
import { Socket } from 'node:net';
import { ManualClock, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ConnectionPool, dial } from '../src/connection-pool.js';
import type { MemberConnection, ResponseListener } from '../src/connection-pool.js';
import { startRawMember, waitUntil } from './support/fixture.js';

const head = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n';
const okResponse = `${head}ok`;

class RecordedExchange implements ResponseListener {
  body = '';
  #outcome: string | undefined;

  constructor(connection: MemberConnection, request = 'GET / HTTP/1.1\r\n\r\n') {
    connection.send(this, 'GET', request);
  }

  onChunk({ body, isLast }: Parameters<ResponseListener['onChunk']>[0]): void {
    this.body += body.toString();
    if (isLast) this.#outcome = this.body;
  }

  onAbort(reason: string, isStale: boolean): void {
    this.#outcome = `${isStale ? 'stale' : 'failed'}: ${reason}`;
  }

  /** Resolves with the whole body, or with the reason for the abort. */
  async outcome(): Promise<string | undefined> {
    await waitUntil(() => this.#outcome !== undefined);
    return this.#outcome;
  }
}

/** Sends one request to a member. The test writes the response to `socket`. */
async function createFixture() {
  const member = await startRawMember((socket) => void socket.resume());
  const clock = new ManualClock();
  const counts = { disconnects: 0 };
  const pool = new ConnectionPool({
    clock,
    dialling: { dialMap: (host) => host },
    dialTimeoutMs: 1_000,
    writeTimeoutMs: 0,
    readTimeoutMs: 0,
    onMemberDisconnect: () => void (counts.disconnects += 1),
  });
  onTestFinished(() => pool.close());
  const connection = pool.acquire(member.url, true);
  const first = new RecordedExchange(connection);
  await waitUntil(() => member.sockets.size === 1);
  return {
    url: member.url,
    socket: [...member.sockets][0]!,
    pool,
    clock,
    counts,
    connection,
    first,
  };
}

describe('an idle connection', () => {
  async function createIdleFixture() {
    const fixture = await createFixture();
    fixture.socket.write(okResponse);
    await fixture.first.outcome();
    return fixture;
  }

  it('is reused only by a request that allows it', async () => {
    const { pool, url, connection } = await createIdleFixture();

    expect(pool.acquire(url, false)).not.toBe(connection);
    expect(pool.acquire(url, true)).toBe(connection);
  });

  it('is still reused after another connection has closed', async () => {
    const { pool, url, connection } = await createIdleFixture();
    const other = pool.acquire(url, false);
    const exchange = new RecordedExchange(other);

    other.close('done');
    await exchange.outcome();

    expect(pool.acquire(url, true)).toBe(connection);
  });

  it('is reused for a batch of reads, which ends with the event-loop iteration', async () => {
    const { pool, url, connection } = await createIdleFixture();

    expect(pool.acquirePipelined(url)).toBe(connection);
    await waitUntil(() => pool.pipelined === undefined);
  });

  it('is still reused after other idle connections have come and gone', async () => {
    const { pool, url, connection } = await createIdleFixture();
    const [second, third] = [pool.acquire(url, false), pool.acquire(url, false)];
    pool.release(second);
    pool.release(third);

    pool.remove(connection);

    expect(pool.acquire(url, true)).toBe(third);
    expect(pool.acquire(url, true)).toBe(second);
    expect(pool.acquire(url, true)).not.toBe(connection);
  });

  it('is closed if the member already has 128 idle connections', async () => {
    const { pool, connection } = await createIdleFixture();
    // The pool only counts its entries, so one connection can fill it.
    for (let count = 1; count < 128; count += 1) pool.release(connection);
    expect(connection.isAlive).toBe(true);

    pool.release(connection);

    expect(connection.isAlive).toBe(false);
  });

  it('no longer counts toward the idle limit after the member has closed it', async () => {
    const { pool, url, socket, connection, counts } = await createIdleFixture();
    for (let count = 1; count < 128; count += 1) pool.release(connection);
    socket.end();
    await waitUntil(() => counts.disconnects === 1);
    const other = pool.acquire(url, false);

    pool.release(other);

    expect(other.isAlive).toBe(true);
  });

  it('has no read timeout', async () => {
    using connect = vi.spyOn(Socket.prototype, 'connect');
    const { pool, url, socket } = await createIdleFixture();
    const proxySocket = connect.mock.contexts[0] as Socket;
    Object.assign(pool.options, { readTimeoutMs: 3_600_000 });
    const second = new RecordedExchange(pool.acquire(url, true));
    await waitUntil(() => proxySocket.timeout === 3_600_000);

    socket.write(okResponse);

    expect([await second.outcome(), proxySocket.timeout]).toEqual(['ok', 0]);
  });

  it('applies the read timeout to its next request', async () => {
    const { pool, url } = await createIdleFixture();
    Object.assign(pool.options, { readTimeoutMs: 1 });

    const second = new RecordedExchange(pool.acquire(url, true));

    expect(await second.outcome()).toBe('failed: read timed out');
  });

  it('applies the read timeout to its next batch', async () => {
    const { pool, url } = await createIdleFixture();
    Object.assign(pool.options, { readTimeoutMs: 1 });

    const second = new RecordedExchange(pool.acquirePipelined(url));

    expect(await second.outcome()).toBe('failed: read timed out');
  });

  it('is closed if the member responds before it has read the next request', async () => {
    const { pool, url, socket, connection } = await createIdleFixture();
    const second = new RecordedExchange(pool.acquire(url, true), 'x'.repeat(10 * 2 ** 20));

    socket.pause().write(okResponse);

    expect([await second.outcome(), connection.isAlive]).toEqual(['ok', false]);
  });

  it('is not reused while it closes', async () => {
    const { pool, url, connection } = await createIdleFixture();

    connection.close('done');

    expect(pool.acquire(url, true)).not.toBe(connection);
  });

  it('closes with the pool', async () => {
    const { pool, connection } = await createIdleFixture();

    pool.close();

    expect(connection.isAlive).toBe(false);
  });

  it('closes if the member sends unsolicited data', async () => {
    const { socket, connection } = await createIdleFixture();

    socket.write('x');

    await waitUntil(() => !connection.isAlive);
  });

  it.each(['end', 'resetAndDestroy'] as const)(
    'reports that the member called %s()',
    async (method) => {
      const { socket, counts } = await createIdleFixture();

      socket[method]();

      await waitUntil(() => counts.disconnects === 1);
    },
  );

  it('is not called stale if the proxy closes it during the next request', async () => {
    const { pool, url, connection } = await createIdleFixture();
    const second = new RecordedExchange(pool.acquire(url, true));

    connection.close('read timed out');

    expect(await second.outcome()).toBe('failed: read timed out');
  });
});

it.each([
  ['extra bytes', `${okResponse}x`],
  ['Connection: close', okResponse.replace('\r\n', '\r\nConnection: close\r\n')],
])('closes the connection after a response with %s', async (_label, response) => {
  const { socket, connection, first, counts } = await createFixture();

  socket.write(response);

  expect([await first.outcome(), connection.isAlive, counts.disconnects]).toEqual(['ok', false, 0]);
});

it('closes a busy connection after its response if the pool has closed', async () => {
  const { pool, socket, connection, first } = await createFixture();

  pool.close();
  socket.write(okResponse);

  expect([await first.outcome(), connection.isAlive]).toEqual(['ok', false]);
});

it.each<[string, (socket: Socket, connection: MemberConnection) => unknown, string]>([
  ['the member closes', (socket) => socket.end(), 'ok'],
  ['the member resets', (socket) => socket.resetAndDestroy(), 'failed: read ECONNRESET'],
  ['the proxy closes', (_socket, connection) => connection.close('timeout'), 'failed: timeout'],
])('ends a response without a length when %s the connection', async (_label, close, outcome) => {
  const { socket, connection, first } = await createFixture();
  socket.write('HTTP/1.1 200 OK\r\n\r\nok');
  await waitUntil(() => first.body === 'ok');

  close(socket, connection);

  expect(await first.outcome()).toBe(outcome);
});

it.each([
  ['', 'the connection was closed without a response'],
  ['SSH-2.0\r\n\r\n', 'cannot forward the response: its status line is invalid or unsupported'],
])('says why a request failed if the member sends only %j', async (response, reason) => {
  const { socket, first, counts } = await createFixture();

  socket.end(response);

  expect([await first.outcome(), counts.disconnects]).toEqual([`failed: ${reason}`, 0]);
});

it('leaves no dial timer after a dial has succeeded or failed', async () => {
  const { pool, clock } = await createFixture();

  const refused = new RecordedExchange(pool.acquire(await connectionRefusedUrl(), true));

  expect(await refused.outcome()).toContain('ECONNREFUSED');
  expect(clock.pendingTimers).toBe(0);
});

it('applies neither the read nor the write timeout during a dial', async () => {
  const { pool, url, clock } = await createFixture();
  const frozen = await startRawMember((socket) => void socket.resume());
  Object.assign(pool.options, { readTimeoutMs: 1, writeTimeoutMs: 1 });
  const connection = pool.acquire(frozen.url.replace('http:', 'https:'), true);
  const exchange = new RecordedExchange(connection);
  await waitUntil(() => frozen.acceptedCount() === 1 || !connection.isAlive);
  // Once a later request has timed out, the TLS handshake would have too.
  expect(await new RecordedExchange(pool.acquire(url, false)).outcome()).toContain('timed out');

  await clock.advance(1_000);

  expect(await exchange.outcome()).toBe('failed: dial timed out');
});

describe('pipelining', () => {
  it('batches at most 16 reads on a connection', async () => {
    const { pool, url } = await createFixture();

    const connections = Array.from({ length: 17 }, () => {
      const connection = pool.acquirePipelined(url);
      new RecordedExchange(connection);
      return connection;
    });

    expect(connections.lastIndexOf(connections[0]!)).toBe(15);
  });

  it('does not add a read to the batch of another member, or to one that has closed', async () => {
    const { pool, url } = await createFixture();
    const otherUrl = await connectionRefusedUrl();
    pool.acquirePipelined(url).close('done');

    expect(pool.acquirePipelined(url).isAlive).toBe(true);
    expect(pool.acquirePipelined(otherUrl).url).toBe(otherUrl);
  });

  it('treats a connection between two responses neither as idle nor as stalled', async () => {
    const { pool, url, socket, connection, first, clock } = await createFixture();
    for (let i = 0; i < 2; i += 1) new RecordedExchange(connection);

    socket.write(okResponse);
    await first.outcome();

    expect(clock.pendingTimers).toBe(0);
    expect(pool.acquire(url, true)).not.toBe(connection);
  });

  it('ignores the bytes that follow a response with Connection: close', async () => {
    const { socket, connection } = await createFixture();
    const second = new RecordedExchange(connection);

    socket.write(okResponse.replace('\r\n', '\r\nConnection: close\r\n') + okResponse);

    expect(await second.outcome()).toBe('stale: the connection was closed without a response');
  });

  it('skips a canceled read behind a stalled response', async () => {
    const { socket, connection, first, clock } = await createFixture();
    connection.cancel(new RecordedExchange(connection), 'the client has left');
    socket.write(`${head}o`);
    await waitUntil(() => first.body === 'o');

    await clock.advance(100);
    socket.write('k');

    expect(await first.outcome()).toBe('ok');
  });

  it('aborts only the reads behind a response that has stalled for 100 ms', async () => {
    const { socket, connection, first, clock } = await createFixture();
    const [second, third] = [new RecordedExchange(connection), new RecordedExchange(connection)];
    socket.write(`${head}o`);
    await waitUntil(() => first.body === 'o');
    await clock.advance(99);
    socket.write(`k${head}o`);
    await waitUntil(() => second.body === 'o');
    expect(clock.pendingTimers).toBe(1);

    await clock.advance(100);
    socket.write('k');

    expect(await second.outcome()).toBe('ok');
    expect(await third.outcome()).toBe('stale: an earlier response on the connection is slow');
  });
});

it.each([
  ['http://127.0.0.1:80', 80],
  ['https://127.0.0.1:443', 443],
])('dials the default port of %s, which the URL parser omits', (url, port) => {
  const connect = vi.spyOn(Socket.prototype, 'connect').mockReturnThis();
  try {
    dial(url, { dialMap: (host) => host }).destroy();

    expect(connect.mock.calls.flat(2)[0]).toMatchObject({ port });
  } finally {
    connect.mockRestore();
  }
});
