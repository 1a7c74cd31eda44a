// Tests link relays over real sockets. Data may be stalled or delayed, but must not be lost or
// reordered.
import { EventEmitter, once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { poll, seededPrng, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LinkRelay } from '../../../src/nodes/process/links/relay.js';
import { passRule } from '../../../src/model/runtime/runtime.js';

const cutRule = { ...passRule, cut: true };

let host = 10;

/**
 * Starts an echo server behind a relay with a unique address. With `isMute`, the server only sends
 * what the test writes.
 */
async function echoBehindRelay({
  clock = systemClock,
  isMute = false,
}: { readonly clock?: Clock; readonly isMute?: boolean } = {}): Promise<{
  readonly relay: LinkRelay;
  readonly targets: Socket[];
  /** Resolves once the server has received data on `count` connections. */
  readonly asked: (count: number) => Promise<void>;
  readonly dial: () => Promise<Client>;
}> {
  host += 1;
  const targets: Socket[] = [];
  const heard = new EventEmitter();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    targets.push(socket);
    socket.on('error', () => undefined);
    if (!isMute) socket.pipe(socket);
    else socket.once('data', () => heard.emit('request'));
  });
  server.listen({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const listenHost = `127.251.9.${host}`;
  const prng = seededPrng(1);
  const relay = new LinkRelay({
    listenHost,
    targetHost: '127.0.0.1',
    ports: [port],
    clock,
    prng,
  });
  await relay.open();
  onTestFinished(() => {
    relay.close();
    for (const socket of targets) socket.destroy();
    server.close();
  });
  const asked = (count: number): Promise<void> =>
    new Promise((resolve) => {
      let left = count;
      heard.on('request', () => {
        left -= 1;
        if (left === 0) resolve();
      });
    });
  return { relay, targets, asked, dial: () => Client.dial(listenHost, port) };
}

class Client {
  received = '';
  closed: 'no' | 'end' | 'reset' = 'no';
  readonly socket: Socket;
  readonly gone: Promise<void>;

  private constructor(socket: Socket) {
    this.socket = socket;
    this.gone = new Promise((resolve) => socket.on('close', () => resolve()));
    socket.on('data', (data: Buffer) => (this.received += data.toString()));
    socket.on('end', () => (this.closed = 'end'));
    socket.on('error', () => (this.closed = 'reset'));
  }

  static async dial(address: string, port: number): Promise<Client> {
    const socket = connect({ host: address, port });
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    return new Client(socket);
  }

  hears(text: string): Promise<true> {
    return poll(() => Promise.resolve(this.received === text ? true : undefined), {
      clock: systemClock,
      what: `"${text}" instead of "${this.received}"`,
      timeoutMs: 5_000,
      intervalMs: 2,
    });
  }
}

/** Makes two round trips over a healthy link. By then, data that the link under test lets through has arrived. */
async function settle(dial: () => Promise<Client>): Promise<void> {
  for (const word of ['one', 'two']) {
    const other = await dial();
    other.socket.write(word);
    await other.hears(word);
    other.socket.destroy();
  }
}

describe('LinkRelay', () => {
  it('relays data and closes in both directions', async () => {
    const { dial } = await echoBehindRelay();
    const client = await dial();

    client.socket.write('hello');
    await client.hears('hello');
    client.socket.end();
    await client.gone;

    expect(client.closed).toBe('end');
  });

  it('holds data during a cut and delivers all of it after healing', async () => {
    const { relay, dial } = await echoBehindRelay();
    const free = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    await relay.setRules(cutRule, cutRule);
    for (const part of ['b', 'c', 'd']) client.socket.write(part);
    await settle(free.dial);
    const during = client.received;
    await relay.setRules(passRule, passRule);
    await client.hears('abcd');

    expect(during).toBe('a');
    expect(client.closed).toBe('no');
  });

  it('still relays the other direction during a one-way cut', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    const free = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    await relay.setRules(cutRule, passRule);
    client.socket.write('lost?');
    targets[0]?.write('from the target');
    await client.hears('afrom the target');
    await settle(free.dial);

    expect(client.received).toBe('afrom the target');
    await relay.setRules(passRule, passRule);
    await client.hears('afrom the targetlost?');
  });

  it('delays the close of a connection until the cut heals', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    const free = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    await relay.setRules(cutRule, cutRule);
    targets[0]?.destroy();
    await settle(free.dial);
    const during = client.closed;
    await relay.setRules(passRule, passRule);
    await client.gone;

    expect(during).toBe('no');
  });

  it('stalls a connection opened during a cut and resets it after healing', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    const free = await echoBehindRelay();
    await relay.setRules(cutRule, cutRule);

    const client = await dial();
    client.socket.write('anybody?');
    await settle(free.dial);
    const { received, closed } = client;
    await relay.setRules(passRule, passRule);
    await client.gone;

    expect([received, closed]).toEqual(['', 'no']);
    expect(client.closed).toBe('reset');
    expect(targets.length).toBe(0);
  });

  it('applies the delay and preserves order despite jitter', async () => {
    const { relay, dial } = await echoBehindRelay();
    const slow = { ...passRule, delayMs: 20, jitterMs: 20 };
    await relay.setRules(slow, slow);
    const client = await dial();
    const words = Array.from({ length: 50 }, (_, i) => `<${i}>`);

    const begun = systemClock.now();
    for (const word of words) client.socket.write(word);
    await client.hears(words.join(''));

    expect(systemClock.now() - begun).toBeGreaterThanOrEqual(39);
  });

  it('does not delay the opposite direction of a slow link', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    await relay.setRules({ ...passRule, delayMs: 60_000 }, passRule);
    const client = await dial();
    client.socket.write('takes a minute');
    await poll(() => Promise.resolve(targets[0]), {
      clock: systemClock,
      what: 'the connection to reach the server',
      timeoutMs: 5_000,
    });

    targets[0]?.write('at once');
    await client.hears('at once');
  });

  it('throttles data to the configured rate', async () => {
    const { relay, dial } = await echoBehindRelay();
    await relay.setRules({ ...passRule, bytesPerSecond: 100_000 }, passRule);
    const client = await dial();
    const text = 'x'.repeat(5_000);

    const begun = systemClock.now();
    client.socket.write(text);
    await client.hears(text);

    expect(systemClock.now() - begun).toBeGreaterThanOrEqual(49);
  });

  it('applies backpressure to the writer once its queue is full', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    await relay.setRules({ ...passRule, delayMs: 3_600_000 }, passRule);
    const client = await dial();
    const chunk = Buffer.alloc(1024 * 1024);

    // Write more than the relay and the kernel buffers can hold, so that some writes must block.
    let waiting = 0;
    const written = new Set<Promise<void>>();
    for (let i = 0; i < 64; i += 1) {
      const done = new Promise<void>((resolve) => client.socket.write(chunk, () => resolve()));
      written.add(done);
      void done.then(() => (waiting += 1));
    }
    await settle((await echoBehindRelay()).dial);

    expect(waiting).toBeLessThan(64);
    expect(client.socket.writableLength).toBeGreaterThan(32 * 1024 * 1024);
    expect(targets[0]?.bytesRead ?? 0).toBe(0);
  });

  it('passes a probe even if the store responds slowly', async () => {
    const clock = new ManualClock();
    const { relay, targets, asked } = await echoBehindRelay({ clock, isMute: true });

    const both = asked(2);
    const probing = relay.probe();
    await both;
    await clock.advance(900);
    for (const target of targets) target.write('an answer');

    expect(await probing).toBe('passes');
  });

  it('passes a probe even if this process is blocked for a while', async () => {
    const { relay, targets, asked } = await echoBehindRelay({ isMute: true });

    const both = asked(2);
    const probing = relay.probe();
    await both;
    // The direct connection arrives first, and the probe closes it after its first response.
    const [direct, linked] = targets as [Socket, Socket];
    direct.write('an answer');
    await once(direct, 'end');
    linked.write('an answer');
    const end = performance.now() + 400;
    while (performance.now() < end);

    expect(await probing).toBe('passes');
  });

  it('refuses connections while the refuse rule is set', async () => {
    const { relay, dial } = await echoBehindRelay();
    const refuse = { ...passRule, refuse: true };

    await relay.setRules(refuse, passRule);
    await expect(dial()).rejects.toThrow('ECONNREFUSED');
    await relay.setRules(passRule, passRule);
    const client = await dial();
    client.socket.write('a');

    await client.hears('a');
  });

  it('keeps refusing connections when the target comes up', async () => {
    const { relay, dial } = await echoBehindRelay();
    relay.shut();
    await relay.setRules({ ...passRule, refuse: true }, passRule);

    await relay.open();

    await expect(dial()).rejects.toThrow('ECONNREFUSED');
  });

  it('resets both ends of open connections and accepts new ones', async () => {
    const { relay, targets, dial } = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    relay.reset();
    await client.gone;
    const again = await dial();
    again.socket.write('b');
    await again.hears('b');

    expect(client.closed).toBe('reset');
    expect(targets[0]?.destroyed).toBe(true);
  });

  it('refuses new connections but keeps open ones when the target is down', async () => {
    const { relay, dial } = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    relay.shut();
    await expect(dial()).rejects.toThrow('ECONNREFUSED');
    client.socket.write('b');
    await client.hears('ab');
  });

  it('propagates a reset from the target to the client', async () => {
    const { targets, dial } = await echoBehindRelay();
    const client = await dial();
    client.socket.write('a');
    await client.hears('a');

    targets[0]?.resetAndDestroy();
    await client.gone;

    expect(client.closed).toBe('reset');
  });
});
