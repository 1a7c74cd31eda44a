// Tests a client proxy over real sockets. Its clients must see the same effects as from a faulty
// network.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { seededPrng, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { InlineFaultProxy } from '@corral/fault-proxy';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import { ClientProxy } from '../../../src/nodes/client-proxy/client-proxy.js';
import type {
  ClientProxyDependencies,
  ClientProxyState,
} from '../../../src/nodes/client-proxy/client-proxy.js';
import { failNextListen } from '../../support/fail-next-listen.js';

const openState: ClientProxyState = { isUp: true, there: healthyLinkRule, back: healthyLinkRule };
const cutRule = { ...healthyLinkRule, cut: true };
const refusingState: ClientProxyState = {
  ...openState,
  there: { ...healthyLinkRule, refuse: true },
};

type Fixture = {
  readonly proxy: ClientProxy;
  readonly dial: () => Socket;
  /** Returns the number of connections that have reached the node. */
  readonly connectionCount: () => number;
};

const noFaultProxy: ClientProxyDependencies['intercept'] = () => undefined;
/** The test clients do not send HTTP, so the fault proxy passes their bytes through unchanged. */
const withFaultProxy: ClientProxyDependencies['intercept'] = (member, url) =>
  new InlineFaultProxy({
    clock: systemClock,
    members: () => [],
    killLeader: () => Promise.resolve(),
  }).before(member, url);

describe.each([
  ['without a fault proxy', noFaultProxy],
  ['with a fault proxy', withFaultProxy],
])('a client proxy %s', (_, intercept) => {
  async function startEchoBehindProxy(): Promise<Fixture> {
    const sockets: Socket[] = [];
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      sockets.push(socket);
      socket.on('error', () => undefined);
      socket.pipe(socket);
    });
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const proxyAddress = { host: '127.0.0.1', port: await freePort() };
    const serverAddress = { host: '127.0.0.1', port };
    const plan = {
      host: proxyAddress.host,
      targets: [{ port: proxyAddress.port, to: serverAddress }],
    };
    const proxy = new ClientProxy(plan, {
      clock: systemClock,
      prng: seededPrng(1),
      admit: () => true,
      intercept,
    });
    await proxy.setState(openState);
    onTestFinished(async () => {
      await proxy.close();
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const dial = (): Socket => {
      const socket = connect(proxyAddress);
      onTestFinished(() => void socket.destroy());
      return socket;
    };
    return { proxy, dial, connectionCount: () => sockets.length };
  }

  async function expectEcho(socket: Socket, text: string): Promise<void> {
    const response = once(socket, 'data') as Promise<[Buffer]>;
    socket.write(text);
    expect(String((await response)[0])).toBe(text);
  }

  const waitForClose = async (socket: Socket): Promise<string> =>
    new Promise((resolve) => {
      socket.on('error', (error) => resolve((error as NodeJS.ErrnoException).code ?? ''));
      socket.on('end', () => resolve('end'));
    });

  it('listens again after it had no descriptor to listen with', async () => {
    const { proxy } = await startEchoBehindProxy();
    await proxy.setState(refusingState);
    failNextListen();

    await expect(proxy.setState(openState)).rejects.toThrow('EMFILE');

    await expect.poll(() => proxy.probe()).toBe('passes');
  });

  it('relays data and closes the connection when the client does', async () => {
    const { dial } = await startEchoBehindProxy();
    const socket = dial();

    await expectEcho(socket, 'hello');
    socket.end();

    expect(await waitForClose(socket)).toBe('end');
  });

  it.each([
    ['in both directions', { ...openState, there: cutRule, back: cutRule }],
    ['toward the node', { ...openState, there: cutRule }],
    ['toward clients', { ...openState, back: cutRule }],
    ['while the node is down', { isUp: false, there: cutRule, back: cutRule }],
  ])('makes new connections hang when the link is cut %s', async (_, state) => {
    const { proxy, dial, connectionCount } = await startEchoBehindProxy();

    await proxy.setState(state);
    const socket = dial();
    const probeResult = await proxy.probe();
    const { connecting } = socket;
    await proxy.setState(openState);
    await expectEcho(socket, 'at last');

    expect([probeResult, connecting, connectionCount()]).toEqual(['silent', true, 1]);
  });

  it('can be cut and healed while clients keep connecting', async () => {
    const { proxy, dial } = await startEchoBehindProxy();
    let dialsLeft = 100;
    const keepDialing = (): void => {
      dial().on('error', () => undefined);
      dialsLeft -= 1;
      // Use nextTick to connect before the proxy takes its next step.
      if (dialsLeft > 0) process.nextTick(keepDialing);
    };

    const cutApplied = proxy.setState({ ...openState, there: cutRule });
    keepDialing();
    await cutApplied;
    const probeResult = await proxy.probe();
    await proxy.setState(openState);
    await expectEcho(dial(), 'healed');

    expect(probeResult).toBe('silent');
  });

  it('accepts connections again after a failed attempt to cut the link', async () => {
    const { proxy, dial } = await startEchoBehindProxy();
    vi.stubEnv('PATH', '/nowhere');
    onTestFinished(() => void vi.unstubAllEnvs());

    await expect(proxy.setState({ ...openState, there: cutRule })).rejects.toThrow('ENOENT');
    await proxy.setState(openState);

    await expectEcho(dial(), 'open');
  });

  it('keeps connections during a cut and delivers their data after healing', async () => {
    const { proxy, dial } = await startEchoBehindProxy();
    const socket = dial();
    await expectEcho(socket, 'before');

    await proxy.setState({ ...openState, there: cutRule, back: cutRule });
    let hasResponse = false;
    socket.once('data', () => (hasResponse = true));
    const response = once(socket, 'data') as Promise<[Buffer]>;
    socket.write('during');
    await proxy.probe();
    const respondedDuringCut = hasResponse;
    await proxy.setState(openState);

    expect([respondedDuringCut, String((await response)[0])]).toEqual([false, 'during']);
  });

  it('refuses new connections but keeps existing ones under a `refuse` rule or while the node is down', async () => {
    const { proxy, dial } = await startEchoBehindProxy();
    const socket = dial();
    await expectEcho(socket, 'before');

    const outcomes: string[] = [];
    for (const state of [refusingState, { ...openState, isUp: false }]) {
      await proxy.setState(state);
      outcomes.push(await waitForClose(dial()), await proxy.probe());
    }
    await expectEcho(socket, 'after');
    await proxy.setState(openState);
    await expectEcho(dial(), 'again');

    expect(outcomes).toEqual(['ECONNREFUSED', 'refused', 'ECONNREFUSED', 'refused']);
  });

  it('drops existing connections on `reset()` and still accepts new ones', async () => {
    const { proxy, dial } = await startEchoBehindProxy();
    const socket = dial();
    await expectEcho(socket, 'before');

    const outcome = waitForClose(socket);
    proxy.reset();

    expect(await outcome).toBe('ECONNRESET');
    await expectEcho(dial(), 'again');
  });

  it('applies the last state when several are set concurrently', async () => {
    const { proxy, dial } = await startEchoBehindProxy();

    await Promise.all(
      [
        { ...openState, there: cutRule },
        refusingState,
        openState,
        { ...openState, back: cutRule },
        openState,
      ].map((state) => proxy.setState(state)),
    );

    await expectEcho(dial(), 'open');
  });

  it('frees its port when it is closed during a cut', async () => {
    const { proxy } = await startEchoBehindProxy();
    await proxy.setState({ ...openState, there: cutRule });

    await proxy.close();
    const { host, targets } = proxy.plan;
    const nextServer = createServer().listen({ host, port: targets[0]?.port });
    onTestFinished(() => void nextServer.close());

    await once(nextServer, 'listening');
    expect(nextServer.listening).toBe(true);
  });
});
