// A listener that makes connection attempts hang, as they do across a network partition. Not
// accepting is not enough, because the kernel still completes the handshake. Once the accept queue
// is full, however, the kernel drops new SYNs, and connect() blocks and retries. (listen(2),
// tcp(7))
//
// Node.js accepts every connection, so a child process holds the listening socket. The child exits
// when its stdin pipe closes, which frees the address however this process ends.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { setPauseAwareTimer } from '@corral/kit';
import type { Clock } from '@corral/kit';

type Address = { readonly host: string; readonly port: number };

/** The listen backlog. Linux queues one more connection than this. */
const queueMax = 1;

/**
 * How long to wait before treating a local connection attempt as dropped. The kernel responds at
 * once on the same host, and retries a dropped SYN only after a second.
 */
export const silentMs = 150;

/** Resolves once connection attempts to `address` hang. Returns a function that frees the address. */
export async function listenDeaf(address: Address, clock: Clock): Promise<() => Promise<void>> {
  const server = createServer();
  server.listen({ ...address, backlog: queueMax });
  await once(server, 'listening');
  const filling = Array.from({ length: queueMax + 1 }, () => connect(address));
  const filled = Promise.all(filling.map((socket) => dialled(socket, clock)));
  // Node.js starts the connections in the next tick. Another program that connects before then
  // enters the queue, and believes that it is connected.
  await new Promise<void>((resolve) => process.nextTick(resolve));
  let letGo = (): Promise<void> => Promise.resolve();
  const leave = (): Promise<void> => {
    for (const socket of filling) socket.destroy();
    return letGo();
  };
  try {
    const holder = hold(server);
    letGo = holder.letGo;
    await Promise.all([holder.started, filled]);
    return leave;
  } catch (error) {
    await leave();
    throw error;
  }
}

/** Resolves on connect, or after a timeout, which means that other connections have already filled the queue. */
function dialled(socket: Socket, clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setPauseAwareTimer(clock, silentMs, resolve);
    socket.once('connect', resolve);
    socket.on('error', reject);
    socket.once('close', () => timer.cancel());
  });
}

type Holder = { readonly started: Promise<unknown>; readonly letGo: () => Promise<void> };

/** Passes the listening socket to a child process, which never accepts a connection. */
function hold(server: Server): Holder {
  try {
    const holder = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore', descriptorOf(server)] });
    const gone = new Promise<void>((resolve) => {
      holder.once('exit', () => resolve());
      holder.once('error', () => resolve());
    });
    const letGo = (): Promise<void> => {
      holder.kill('SIGKILL');
      return gone;
    };
    return { started: once(holder, 'spawn'), letGo };
  } finally {
    // Close this process's copy. The child has inherited the socket by now, unless spawning failed.
    server.close();
  }
}

function descriptorOf(server: Server): number {
  const { _handle: handle } = server as unknown as { readonly _handle: { readonly fd: number } };
  return handle.fd;
}
