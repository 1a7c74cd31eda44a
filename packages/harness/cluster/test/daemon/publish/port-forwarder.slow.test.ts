// Tests that a published port behaves like a TCP connection, both directly and through the tunnel,
// whose script runs on the host here.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { seededPrng, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import { PortForwarder, healthyPortRules } from '../../../src/daemon/publish/port-forwarder.js';
import { PortTunnel } from '../../../src/nodes/docker/exec/port-tunnel.js';

const host = '127.0.0.1';
const echo = (socket: Socket): void => void socket.pipe(socket);

async function publish(route: string, handler: (socket: Socket) => void) {
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    handler(socket.on('error', () => undefined)),
  );
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  const children: ChildProcess[] = [];
  const tunnel = new PortTunnel((script, stdin, stdout) => {
    const child = spawn(process.execPath, ['--eval', script]);
    children.push(child);
    stdin.pipe(child.stdin).on('error', () => undefined);
    child.stdout.pipe(stdout, { end: false });
    return once(child, 'close');
  });
  const hostPort = await freePort();
  const forwarder = new PortForwarder({
    hostPort,
    connect: () =>
      route === 'tunneled'
        ? tunnel.connect(host, port)
        : connect({ host, port, allowHalfOpen: true }),
    admit: () => true,
    clock: systemClock,
    prng: seededPrng(1),
  });
  await forwarder.setState(true, healthyPortRules);
  onTestFinished(async () => {
    await forwarder.close();
    server.close();
    for (const child of children) child.kill();
  });
  const dial = (): Socket => connect({ host, port: hostPort, allowHalfOpen: true });
  return { server, forwarder, children, dial };
}

async function readAll(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await once(
    socket.on('data', (chunk: Buffer) => chunks.push(chunk)),
    'end',
  );
  return Buffer.concat(chunks);
}

async function establish(socket: Socket): Promise<Socket> {
  socket.write('hello');
  await once(socket, 'data');
  return socket;
}

describe.each(['direct', 'tunneled'])('a %s port', (route) => {
  it('delivers all data of concurrent clients that have closed their side', async () => {
    const { dial } = await publish(route, echo);
    const data = randomBytes(2 ** 21);

    const responses = await Promise.all(
      Array.from({ length: 20 }, () => readAll(dial().end(data))),
    );

    expect(responses.filter((response) => response.equals(data))).toHaveLength(20);
  });

  it('delivers data to a server that has closed its side', async () => {
    const { dial, server } = await publish(route, (socket) => socket.end());
    const received = once(server, 'connection').then(([socket]) => readAll(socket as Socket));
    const client = dial();
    await readAll(client);

    client.end(Buffer.alloc(2 ** 22));

    expect((await received).length).toBe(2 ** 22);
  });

  it('resets a connection if nothing listens on the node', async () => {
    const { dial, server } = await publish(route, echo);
    server.close();

    await expect(readAll(dial())).rejects.toThrow('ECONNRESET');
  });

  it("closes the server's connection when the client resets its own", async () => {
    const sockets: Socket[] = [];
    const { dial } = await publish(route, (socket) => sockets.push(socket.pipe(socket)));

    (await establish(dial())).resetAndDestroy();

    await expect.poll(() => sockets[0]?.destroyed, { timeout: 10_000 }).toBe(true);
  });

  it('resets both ends of an idle connection', async () => {
    const { dial, forwarder, server } = await publish(route, echo);
    const accepted = once(server, 'connection');
    const client = await establish(dial());
    const [serverSocket] = (await accepted) as [Socket];

    forwarder.reset();

    await Promise.all(
      [client, serverSocket].map((socket) => expect(readAll(socket)).rejects.toThrow('ECONNRESET')),
    );
  });

  it('holds responses and new connections during a one-way cut, until it is healed', async () => {
    const { dial, forwarder, server } = await publish(route, echo);
    const accepted = once(server, 'connection');
    const client = await establish(dial());
    const [serverSocket] = (await accepted) as [Socket];

    await forwarder.setState(true, {
      ...healthyPortRules,
      toClient: { ...healthyLinkRule, cut: true },
    });
    const newClient = dial();
    for (const text of ['a', 'b', 'c']) {
      client.write(text);
      await once(serverSocket, 'data');
    }

    expect([client.bytesRead, newClient.connecting]).toEqual(['hello'.length, true]);
    const responses = Promise.all([readAll(client.end()), readAll(newClient.end('new'))]);
    await forwarder.setState(true, healthyPortRules);
    expect((await responses).map(String)).toEqual(['abc', 'new']);
  });

  it('resets its connections and refuses new ones once it is closed', async () => {
    const { dial, forwarder } = await publish(route, echo);
    const client = await establish(dial());
    const received = readAll(client);

    await forwarder.close();

    await expect(received).rejects.toThrow('ECONNRESET');
    await expect(readAll(dial())).rejects.toThrow('ECONNREFUSED');
  });
});

it('shares one tunnel, and replaces it after it was killed during a transfer', async () => {
  const { dial, children } = await publish('tunneled', echo);
  await readAll(dial().end());
  const client = await establish(dial());
  client.write(Buffer.alloc(2 ** 24));
  await once(client, 'data');

  children[0]?.kill('SIGKILL');

  await expect(readAll(client)).rejects.toThrow(/ECONNRESET|EPIPE/);
  expect(String(await readAll(dial().end('again')))).toBe('again');
  expect(children).toHaveLength(2);
});
