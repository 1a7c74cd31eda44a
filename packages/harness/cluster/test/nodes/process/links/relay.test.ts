// Tests link relays over real sockets. Data may be stalled or delayed, but must not be lost or
// reordered.
import { EventEmitter, once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { poll, seededPrng, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LinkRelay } from '../../../../src/nodes/process/links/relay.js';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import { failNextListen } from '../../../support/fail-next-listen.js';

const cutRule = { ...healthyLinkRule, cut: true };

let lastOctet = 10;

/**
 * Starts an echo server behind a relay that has a unique address. With `isSilent`, the server does
 * not echo, and sends only what the test writes to `targets`.
 */
async function startEchoBehindRelay({
  clock = systemClock,
  isSilent = false,
  holdsCloses = false,
}: {
  readonly clock?: Clock;
  readonly isSilent?: boolean;
  readonly holdsCloses?: boolean;
} = {}): Promise<{
  readonly relay: LinkRelay;
  readonly targets: Socket[];
  /** Resolves once the server has received data on `count` connections. */
  readonly waitForRequests: (count: number) => Promise<void>;
  readonly dial: () => Promise<Client>;
}> {
  lastOctet += 1;
  const targets: Socket[] = [];
  const events = new EventEmitter();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    targets.push(socket);
    socket.on('error', () => undefined);
    if (!isSilent) socket.pipe(socket);
    else socket.once('data', () => events.emit('request'));
  });
  server.listen({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const listenHost = `127.251.9.${lastOctet}`;
  const prng = seededPrng(1);
  const relay = new LinkRelay({
    listenHost,
    targetHost: '127.0.0.1',
    ports: [port],
    holdsCloses: () => holdsCloses,
    clock,
    prng,
  });
  await relay.markUp();
  onTestFinished(() => {
    relay.close();
    for (const socket of targets) socket.destroy();
    server.close();
  });
  const waitForRequests = (count: number): Promise<void> =>
    new Promise((resolve) => {
      let remaining = count;
      events.on('request', () => {
        remaining -= 1;
        if (remaining === 0) resolve();
      });
    });
  return { relay, targets, waitForRequests, dial: () => Client.dial(listenHost, port) };
}

class Client {
  received = '';
  closeState: 'no' | 'end' | 'reset' = 'no';
  readonly socket: Socket;
  readonly closePromise: Promise<void>;

  private constructor(socket: Socket) {
    this.socket = socket;
    this.closePromise = new Promise((resolve) => socket.on('close', () => resolve()));
    socket.on('data', (data: Buffer) => (this.received += data.toString()));
    socket.on('end', () => (this.closeState = 'end'));
    socket.on('error', () => (this.closeState = 'reset'));
  }

  static async dial(address: string, port: number): Promise<Client> {
    const socket = connect({ host: address, port });
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    return new Client(socket);
  }

  waitForText(text: string): Promise<true> {
    return poll(() => Promise.resolve(this.received === text ? true : undefined), {
      clock: systemClock,
      what: `"${text}" instead of "${this.received}"`,
      timeoutMs: 5_000,
      intervalMs: 2,
    });
  }
}

/**
 * Makes two round trips over a separate, healthy link. This gives the link under test enough time
 * to deliver anything that it would let through.
 */
async function waitForRoundTrips(dial: () => Promise<Client>): Promise<void> {
  for (const message of ['one', 'two']) {
    const client = await dial();
    client.socket.write(message);
    await client.waitForText(message);
    client.socket.destroy();
  }
}

describe('LinkRelay', () => {
  it.for(['destroy', 'resetAndDestroy'] as const)(
    'holds back the %s of a target that loses power, also after a change of rules',
    async (close) => {
      const { relay, targets, dial } = await startEchoBehindRelay({ holdsCloses: true });
      const client = await dial();
      client.socket.write('hello');
      await client.waitForText('hello');

      targets[0]?.[close]();
      await waitForRoundTrips(dial);
      await relay.setRules(healthyLinkRule, healthyLinkRule);
      client.socket.write('anyone there?');
      await waitForRoundTrips(dial);
      expect(client.closeState).toBe('no');

      relay.reset();
      await client.closePromise;
      expect(client.closeState).toBe('reset');
    },
  );

  it('relays both data and the end of the stream', async () => {
    const { dial } = await startEchoBehindRelay();
    const client = await dial();

    client.socket.write('hello');
    await client.waitForText('hello');
    client.socket.end();
    await client.closePromise;

    expect(client.closeState).toBe('end');
  });

  it('holds data during a cut and delivers all of it after healing', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    const healthyLink = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    await relay.setRules(cutRule, cutRule);
    for (const part of ['b', 'c', 'd']) client.socket.write(part);
    await waitForRoundTrips(healthyLink.dial);
    const receivedDuringCut = client.received;
    await relay.setRules(healthyLinkRule, healthyLinkRule);
    await client.waitForText('abcd');

    expect(receivedDuringCut).toBe('a');
    expect(client.closeState).toBe('no');
  });

  it('still relays the other direction during a one-way cut', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    const healthyLink = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    await relay.setRules(cutRule, healthyLinkRule);
    client.socket.write('lost?');
    targets[0]?.write('from the target');
    await client.waitForText('afrom the target');
    await waitForRoundTrips(healthyLink.dial);

    expect(client.received).toBe('afrom the target');
    await relay.setRules(healthyLinkRule, healthyLinkRule);
    await client.waitForText('afrom the targetlost?');
  });

  it('delays the close of a connection until the cut heals', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    const healthyLink = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    await relay.setRules(cutRule, cutRule);
    targets[0]?.destroy();
    await waitForRoundTrips(healthyLink.dial);
    const closeStateDuringCut = client.closeState;
    await relay.setRules(healthyLinkRule, healthyLinkRule);
    await client.closePromise;

    expect(closeStateDuringCut).toBe('no');
  });

  it('stalls a connection opened during a cut and resets it after healing', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    const healthyLink = await startEchoBehindRelay();
    await relay.setRules(cutRule, cutRule);

    const client = await dial();
    client.socket.write('anybody?');
    await waitForRoundTrips(healthyLink.dial);
    const { received, closeState } = client;
    await relay.setRules(healthyLinkRule, healthyLinkRule);
    await client.closePromise;

    expect([received, closeState]).toEqual(['', 'no']);
    expect(client.closeState).toBe('reset');
    expect(targets.length).toBe(0);
  });

  it('applies the delay and preserves order despite jitter', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    const slowRule = { ...healthyLinkRule, delayMs: 20, jitterMs: 20 };
    await relay.setRules(slowRule, slowRule);
    const client = await dial();
    const messages = Array.from({ length: 50 }, (_, i) => `<${i}>`);

    const startedAt = systemClock.now();
    for (const message of messages) client.socket.write(message);
    await client.waitForText(messages.join(''));

    expect(systemClock.now() - startedAt).toBeGreaterThanOrEqual(39);
  });

  it('does not delay the opposite direction of a slow link', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    await relay.setRules({ ...healthyLinkRule, delayMs: 60_000 }, healthyLinkRule);
    const client = await dial();
    client.socket.write('takes a minute');
    await poll(() => Promise.resolve(targets[0]), {
      clock: systemClock,
      what: 'the connection to reach the server',
      timeoutMs: 5_000,
    });

    targets[0]?.write('at once');
    await client.waitForText('at once');
  });

  it('throttles data to the configured rate', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    await relay.setRules({ ...healthyLinkRule, bytesPerSecond: 100_000 }, healthyLinkRule);
    const client = await dial();
    const text = 'x'.repeat(5_000);

    const startedAt = systemClock.now();
    client.socket.write(text);
    await client.waitForText(text);

    expect(systemClock.now() - startedAt).toBeGreaterThanOrEqual(49);
  });

  it('applies backpressure to the writer once its queue is full', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    await relay.setRules({ ...healthyLinkRule, delayMs: 3_600_000 }, healthyLinkRule);
    const client = await dial();
    const chunk = Buffer.alloc(1024 * 1024);

    // Write more than the relay and the kernel buffers can hold, so that some writes must block.
    let completedWrites = 0;
    const written = new Set<Promise<void>>();
    for (let i = 0; i < 64; i += 1) {
      const done = new Promise<void>((resolve) => client.socket.write(chunk, () => resolve()));
      written.add(done);
      void done.then(() => (completedWrites += 1));
    }
    await waitForRoundTrips((await startEchoBehindRelay()).dial);

    expect(completedWrites).toBeLessThan(64);
    expect(client.socket.writableLength).toBeGreaterThan(32 * 1024 * 1024);
    expect(targets[0]?.bytesRead ?? 0).toBe(0);
  });

  it('reports the link as working even if the store responds slowly', async () => {
    const clock = new ManualClock();
    const { relay, targets, waitForRequests } = await startEchoBehindRelay({
      clock,
      isSilent: true,
    });

    const bothRequests = waitForRequests(2);
    const probing = relay.probe();
    await bothRequests;
    await clock.advance(900);
    for (const target of targets) target.write('a response');

    expect(await probing).toBe('passes');
  });

  it('reports the link as working even if the event loop was blocked', async () => {
    const { relay, targets, waitForRequests } = await startEchoBehindRelay({ isSilent: true });

    const bothRequests = waitForRequests(2);
    const probing = relay.probe();
    await bothRequests;
    // The probe opens two connections, and the direct one arrives first. The probe closes it as
    // soon as it gets a response there.
    const [direct, relayed] = targets as [Socket, Socket];
    direct.write('a response');
    await once(direct, 'end');
    relayed.write('a response');
    const busyUntil = performance.now() + 400;
    while (performance.now() < busyUntil);

    expect(await probing).toBe('passes');
  });

  it('refuses connections while the `refuse` rule is set', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    const refuseRule = { ...healthyLinkRule, refuse: true };

    await relay.setRules(refuseRule, healthyLinkRule);
    await expect(dial()).rejects.toThrow('ECONNREFUSED');
    await relay.setRules(healthyLinkRule, healthyLinkRule);
    const client = await dial();
    client.socket.write('a');

    await client.waitForText('a');
  });

  it('keeps applying a `refuse` rule when the target comes up', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    relay.markDown();
    await relay.setRules({ ...healthyLinkRule, refuse: true }, healthyLinkRule);

    await relay.markUp();

    await expect(dial()).rejects.toThrow('ECONNREFUSED');
  });

  it('resets both ends of open connections and accepts new ones', async () => {
    const { relay, targets, dial } = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    relay.reset();
    await client.closePromise;
    const newClient = await dial();
    newClient.socket.write('b');
    await newClient.waitForText('b');

    expect(client.closeState).toBe('reset');
    expect(targets[0]?.destroyed).toBe(true);
  });

  it('refuses new connections but keeps open ones when the target is down', async () => {
    const { relay, dial } = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    relay.markDown();
    await expect(dial()).rejects.toThrow('ECONNREFUSED');
    client.socket.write('b');
    await client.waitForText('ab');
  });

  it('propagates a reset from the target to the client', async () => {
    const { targets, dial } = await startEchoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.waitForText('a');

    targets[0]?.resetAndDestroy();
    await client.closePromise;

    expect(client.closeState).toBe('reset');
  });
});

it.for(['EMFILE', 'EADDRINUSE'])('listens again after %s', async (code) => {
  const { relay } = await startEchoBehindRelay();
  relay.markDown();
  failNextListen(code);

  await expect(relay.markUp()).rejects.toThrow(code);

  await expect.poll(() => relay.probe()).toBe('passes');
});
