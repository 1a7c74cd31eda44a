// Tests a client proxy over real sockets. Its clients must see the same effects as from a faulty
// network.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { seededPrng, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { LinkWitness } from '@corral/witness';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { passRule } from '../../../src/model/runtime/runtime.js';
import { Door } from '../../../src/nodes/doors/door.js';
import type { DoorSeams, DoorState } from '../../../src/nodes/doors/door.js';

const open: DoorState = { isUp: true, there: passRule, back: passRule };
const cut = { ...passRule, cut: true };
const refused: DoorState = { ...open, there: { ...passRule, refuse: true } };

type World = {
  readonly door: Door;
  readonly dial: () => Socket;
  /** Returns the number of connections that have reached the node. */
  readonly arrived: () => number;
};

const noWitness: DoorSeams['watch'] = () => undefined;
/** The test clients do not send HTTP, so the fault proxy passes their bytes through unchanged. */
const throughWitness: DoorSeams['watch'] = (member, url) =>
  new LinkWitness({
    clock: systemClock,
    members: () => [],
    killLeader: () => Promise.resolve(),
  }).before(member, url);

describe.each([
  ['without a fault proxy', noWitness],
  ['with a fault proxy', throughWitness],
])('a client proxy %s', (_, watch) => {
  /** Starts an echo server and an open client proxy in front of it. */
  async function echoBehindDoor(): Promise<World> {
    const sockets: Socket[] = [];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      sockets.push(socket);
      socket.on('error', () => undefined);
      socket.pipe(socket);
    });
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const place = { host: '127.0.0.1', port: await freePort() };
    const to = { host: '127.0.0.1', port };
    const plan = { host: place.host, targets: [{ port: place.port, to }] };
    const door = new Door(plan, { clock: systemClock, prng: seededPrng(1), watch });
    await door.set(open);
    onTestFinished(async () => {
      await door.close();
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const dial = (): Socket => {
      const socket = connect(place);
      onTestFinished(() => void socket.destroy());
      return socket;
    };
    return { door, dial, arrived: () => sockets.length };
  }

  async function echoed(socket: Socket, text: string): Promise<void> {
    const heard = once(socket, 'data') as Promise<[Buffer]>;
    socket.write(text);
    expect(String((await heard)[0])).toBe(text);
  }

  const fate = async (socket: Socket): Promise<string> =>
    new Promise((resolve) => {
      socket.on('error', (error) => resolve((error as NodeJS.ErrnoException).code ?? ''));
      socket.on('end', () => resolve('end'));
    });

  it('relays data and the close of a connection', async () => {
    const { dial } = await echoBehindDoor();
    const socket = dial();

    await echoed(socket, 'hello');
    socket.end();

    expect(await fate(socket)).toBe('end');
  });

  it.each([
    ['in both directions', { ...open, there: cut, back: cut }],
    ['toward the node', { ...open, there: cut }],
    ['toward clients', { ...open, back: cut }],
    ['while the node is down', { isUp: false, there: cut, back: cut }],
  ])('lets connection attempts hang until healed when cut %s', async (_, state) => {
    const { door, dial, arrived } = await echoBehindDoor();

    await door.set(state);
    const socket = dial();
    const probed = await door.probe();
    const { connecting } = socket;
    await door.set(open);
    await echoed(socket, 'at last');

    expect([probed, connecting, arrived()]).toEqual(['silent', true, 1]);
  });

  it('can be cut and healed while clients keep connecting', async () => {
    const { door, dial } = await echoBehindDoor();
    let dialsLeft = 100;
    const dialOn = (): void => {
      dial().on('error', () => undefined);
      dialsLeft -= 1;
      // Use nextTick to connect before the proxy takes its next step.
      if (dialsLeft > 0) process.nextTick(dialOn);
    };

    const isCut = door.set({ ...open, there: cut });
    dialOn();
    await isCut;
    const probed = await door.probe();
    await door.set(open);
    await echoed(dial(), 'healed');

    expect(probed).toBe('silent');
  });

  it('can be opened again after applying a cut has failed', async () => {
    const { door, dial } = await echoBehindDoor();
    vi.stubEnv('PATH', '/nowhere');
    onTestFinished(() => void vi.unstubAllEnvs());

    await expect(door.set({ ...open, there: cut })).rejects.toThrow('ENOENT');
    await door.set(open);

    await echoed(dial(), 'open');
  });

  it('keeps connections during a cut and delivers their data after healing', async () => {
    const { door, dial } = await echoBehindDoor();
    const socket = dial();
    await echoed(socket, 'before');

    await door.set({ ...open, there: cut, back: cut });
    let isHeard = false;
    socket.once('data', () => (isHeard = true));
    const heard = once(socket, 'data') as Promise<[Buffer]>;
    socket.write('during');
    await door.probe();
    const during = isHeard;
    await door.set(open);

    expect([during, String((await heard)[0])]).toEqual([false, 'during']);
  });

  it('refuses new connections if told to or if the node is down, keeping existing ones', async () => {
    const { door, dial } = await echoBehindDoor();
    const socket = dial();
    await echoed(socket, 'before');

    const fates: string[] = [];
    for (const state of [refused, { ...open, isUp: false }]) {
      await door.set(state);
      fates.push(await fate(dial()), await door.probe());
    }
    await echoed(socket, 'after');
    await door.set(open);
    await echoed(dial(), 'again');

    expect(fates).toEqual(['ECONNREFUSED', 'refused', 'ECONNREFUSED', 'refused']);
  });

  it('resets existing connections and accepts new ones', async () => {
    const { door, dial } = await echoBehindDoor();
    const socket = dial();
    await echoed(socket, 'before');

    const seen = fate(socket);
    door.reset();

    expect(await seen).toBe('ECONNRESET');
    await echoed(dial(), 'again');
  });

  it('ends in the last of several concurrently requested states', async () => {
    const { door, dial } = await echoBehindDoor();

    await Promise.all(
      [{ ...open, there: cut }, refused, open, { ...open, back: cut }, open].map((state) =>
        door.set(state),
      ),
    );

    await echoed(dial(), 'open');
  });

  it('frees its port when it is closed during a cut', async () => {
    const { door } = await echoBehindDoor();
    await door.set({ ...open, there: cut });

    await door.close();
    const { host, targets } = door.plan;
    const next = createServer().listen({ host, port: targets[0]?.port });
    onTestFinished(() => void next.close());

    await once(next, 'listening');
    expect(next.listening).toBe(true);
  });
});
