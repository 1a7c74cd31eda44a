// Tests forwarding and tunneling with in-memory clients. Unlike a TCP connection, such a client
// lets a test decide when it is congested, and shows what remains registered after a request.
import { once } from 'node:events';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { ConnectionTracker, silentLogger } from '@corral/kit';
import { ManualClock, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FastPathClient } from '../src/client.js';
import type { Client } from '../src/client.js';
import { ConnectionPool } from '../src/connection-pool.js';
import { EndpointBalancer } from '../src/endpoints.js';
import { forward } from '../src/forward.js';
import type { ForwardOptions } from '../src/forward.js';
import { ProxyMetrics } from '../src/proxy-metrics.js';
import { tunnelToMember } from '../src/tunnel.js';
import { startMember, startNamedMember, startRawMember, waitUntil } from './support/fixture.js';

function createFixture(urls: readonly string[], dialTimeoutMs = 0) {
  const clock = new ManualClock();
  const endpoints = new EndpointBalancer(5_000);
  endpoints.refresh(urls);
  const timeouts = { dialTimeoutMs, writeTimeoutMs: 0, readTimeoutMs: 0 };
  const pool = new ConnectionPool({ clock, dialling: { dialMap: (host) => host }, ...timeouts });
  onTestFinished(() => pool.close());
  const events: string[] = [];
  const options: ForwardOptions = {
    clock,
    endpoints,
    pool,
    logger: silentLogger,
    metrics: new ProxyMetrics(),
    viaToken: 'test',
    onFailure: () => events.push('failure'),
    onPathNotFound: () => undefined,
    prober: {
      areAllServing: () => false,
      sortServingFirst: (available) =>
        Promise.resolve(urls.filter((url) => available.includes(url))),
      recheck: () => events.push('recheck'),
      registerStream() {
        events.push('register');
        return () => events.push('unregister');
      },
    },
  };
  return { options, clock, events };
}

describe('forward', () => {
  /** Forwards a request for a client that is always congested. */
  async function send(
    options: ForwardOptions,
    url = '/a',
    method = 'GET',
    isDisconnected = () => false,
  ) {
    let status: number | undefined;
    const client: Client = {
      address: '127.0.0.9',
      get isDisconnected() {
        return isDisconnected();
      },
      onDisconnect: undefined,
      write({ head }) {
        status ??= head?.status;
        return false;
      },
      abort: () => undefined,
    };
    await forward(options, { method, url, headers: {}, body: Buffer.alloc(0) }, client);
    return { status, onDisconnect: client.onDisconnect };
  }

  it.each([
    ['/a', 200, []],
    ['/a', 502, ['recheck', 'failure']],
    ['/a?wait=true', 200, ['register', 'unregister']],
    ['/a?wait=true', 502, ['register', 'unregister', 'recheck', 'failure']],
  ])(
    'leaves no timer or registration after %s ends with %i',
    async (path, status, expectedEvents) => {
      const url = status === 200 ? (await startNamedMember('a')).url : await connectionRefusedUrl();
      const { options, clock, events } = createFixture([url]);

      expect(await send(options, path)).toEqual({ status, onDisconnect: undefined });
      expect([events, clock.pendingTimers]).toEqual([expectedEvents, 0]);
    },
  );

  it('keeps reading from a connection whose previous client was congested', async () => {
    const { options } = createFixture([(await startNamedMember('a')).url]);
    await send(options);

    expect((await send(options)).status).toBe(200);
  });

  it('retries a watch on the next member if the first closes within its headers', async () => {
    const dying = await startRawMember((socket) => socket.resume().end('HTTP/1.1 200 OK\r\n'));
    const { options } = createFixture([dying.url, (await startNamedMember('b')).url]);

    expect((await send(options, '/a?wait=true')).status).toBe(200);
  });

  it('does not retry after a stale connection if the client has disconnected', async () => {
    const member = await startMember((response, { url }) =>
      url === '/stale' ? response.destroy() : response.end(),
    );
    const { options } = createFixture([member.url]);
    await send(options, '/a');

    await send(options, '/stale', 'GET', () => member.requests.length > 1);

    expect(member.requests.map(({ url }) => url)).toEqual(['/a', '/stale']);
  });

  it('sends a write to the next member while reads are being batched', async () => {
    const members = [await startNamedMember('a'), await startNamedMember('b')];
    const { options } = createFixture(members.map(({ url }) => url));
    options.prober.areAllServing = () => true;

    await Promise.all(['GET', 'PUT'].map((method) => send(options, '/v2/keys/a', method)));

    expect(members.map(({ requests }) => requests.length)).toEqual([1, 1]);
  });

  it("starts X-Forwarded-For with the client's address", async () => {
    const member = await startNamedMember('a');

    await send(createFixture([member.url]).options);

    expect(member.requests[0]?.headers['x-forwarded-for']).toBe('127.0.0.9');
  });

  it.each(['GET', 'HEAD'])(
    'retries a %s on a new connection if all idle ones are stale',
    async (method) => {
      const usedSockets = new Set<unknown>();
      const member = await startMember((response) => {
        if (usedSockets.has(response.socket)) return response.destroy();
        usedSockets.add(response.socket);
        return response.end();
      });
      const { options } = createFixture([member.url]);
      await Promise.all([send(options), send(options)]);

      expect((await send(options, '/a', method)).status).toBe(200);
    },
  );

  it.each([
    ['GET', '/v2/keys/a', 1],
    ['GET', '/health', 2],
    ['PUT', '/v2/keys/a', 2],
  ])('sends two simultaneous %s %s on %i connection(s)', async (method, path, count) => {
    const member = await startNamedMember('a');
    const { options } = createFixture([member.url]);

    await Promise.all([send(options, path, method), send(options, path, method)]);

    expect(member.acceptedCount()).toBe(count);
  });
});

it('treats a congested fast-path client that half-closes as disconnected', async () => {
  const socket = Object.assign(new Socket(), { _read: () => undefined, _write: () => undefined });
  const context = {
    clients: new ConnectionTracker({ most: 1, mostPerAddress: 0 }),
    isReadonly: false,
    isClosing: false,
    handleRequest: () => void socket.write('never flushed'),
  };
  const watch = Buffer.from('GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: x\r\n\r\n');
  const client = new FastPathClient(context, socket, () => undefined, watch);

  socket.push(null);
  await once(socket, 'end');

  expect(client.isDisconnected).toBe(true);
});

describe('tunnelToMember', () => {
  /** Behaves like a TLS socket, which cannot be reset. */
  class TunnelClient extends Duplex {
    readonly encrypted = true;
    text = '';
    hasNoDelay = false;
    keepAliveMs: number | undefined;

    constructor() {
      super({
        read: () => undefined,
        write: (bytes: Buffer, _encoding, done) => {
          this.text += bytes.toString();
          this.finishWrite = done;
        },
      });
    }

    finishWrite = (): void => undefined;

    setNoDelay(isOn: boolean): void {
      this.hasNoDelay = isOn;
    }

    setKeepAlive(isOn: boolean, delayMs: number): void {
      this.keepAliveMs = isOn ? delayMs : undefined;
    }

    tunnel(options: ForwardOptions): Promise<void> {
      return tunnelToMember(options, this as unknown as Socket, Buffer.from('PRI'));
    }
  }

  /** Opens a tunnel whose client is still writing the member's first bytes. */
  async function openTunnel() {
    const member = await startRawMember((socket) => socket.resume().write('hello'));
    const { options, events } = createFixture([member.url]);
    const client = new TunnelClient();
    await client.tunnel(options);
    await waitUntil(() => client.text === 'hello');
    return { client, events, memberSocket: [...member.sockets][0]! };
  }

  it("sets TCP_NODELAY and etcd's keep-alive time for the client", async () => {
    const { client } = await openTunnel();

    expect([client.hasNoDelay, client.keepAliveMs]).toEqual([true, 30_000]);
  });

  it('delivers the last bytes to a congested client after the member has closed', async () => {
    const { client, events, memberSocket } = await openTunnel();
    memberSocket.end(' and goodbye');
    await waitUntil(() => events.includes('unregister'));

    client.finishWrite();

    expect(client.text).toBe('hello and goodbye');
  });

  it('closes a TLS client when the member resets, without probing a member that had responded', async () => {
    const { client, events, memberSocket } = await openTunnel();

    memberSocket.resetAndDestroy();

    await once(client, 'close');
    expect(events).not.toContain('recheck');
  });

  it('keeps the bytes that the client sends during the dial', async () => {
    let text = '';
    const member = await startRawMember((socket) =>
      socket.on('data', (bytes: Buffer) => (text += bytes.toString())),
    );
    const client = new TunnelClient().resume();

    void client.tunnel(createFixture([member.url]).options);
    client.push(' early');

    await waitUntil(() => text === 'PRI early');
  });

  it('has no dial timeout if it is 0', async () => {
    const frozen = await startRawMember((socket) => void socket.resume());
    const { options, clock } = createFixture([frozen.url.replace('http:', 'https:')]);

    void new TunnelClient().tunnel(options);

    await waitUntil(() => frozen.acceptedCount() === 1);
    expect(clock.pendingTimers).toBe(0);
  });

  it('leaves no timer after a failed dial', async () => {
    const { options, clock } = createFixture([await connectionRefusedUrl()], 1_000);

    await new TunnelClient().tunnel(options);

    await waitUntil(() => clock.pendingTimers === 0);
  });
});
