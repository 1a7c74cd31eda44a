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
import { setPauseAwareTimer, systemErrorCode } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { getFileDescriptor } from './descriptor-reserve.js';

type Address = { readonly host: string; readonly port: number };

/** The listen backlog. Linux queues one more connection than this, and macOS exactly this many. */
const backlog = 1;

/**
 * A local connection attempt that takes longer than this is considered dropped. On loopback the
 * kernel responds at once, whereas it retries a dropped SYN only after a second.
 */
export const connectTimeoutMs = 150;

/** Resolves once connection attempts to `address` hang. Returns a function that frees the address. */
export async function listenBlackhole(
  address: Address,
  clock: Clock,
): Promise<() => Promise<void>> {
  const server = createServer();
  server.listen({ ...address, backlog });
  await once(server, 'listening');
  const fillerSockets = Array.from({ length: backlog + 1 }, () => connect(address));
  const queueFilled = Promise.all(fillerSockets.map((socket) => waitForConnect(socket, clock)));
  // Wait for the next tick, in which Node.js starts the filler connections. If another program
  // connects before that, it gets into the accept queue and its connect() succeeds.
  await new Promise<void>((resolve) => process.nextTick(resolve));
  let release = (): Promise<void> => Promise.resolve();
  const close = (): Promise<void> => {
    for (const socket of fillerSockets) socket.destroy();
    return release();
  };
  try {
    const listenerProcess = moveToChildProcess(server);
    release = listenerProcess.release;
    await Promise.all([listenerProcess.started, queueFilled]);
    return close;
  } catch (error) {
    await close();
    throw error;
  }
}

/**
 * Waits until the socket has connected. Also resolves if other connections have already filled the accept
 * queue. The socket then times out, or is reset, because macOS evicts an unfinished handshake in favor of a
 * newer one. (XNU, tcp_dropdropablreq)
 */
function waitForConnect(socket: Socket, clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setPauseAwareTimer(clock, connectTimeoutMs, resolve);
    socket.once('connect', resolve);
    socket.on('error', (error) =>
      systemErrorCode(error) === 'ECONNRESET' ? resolve() : reject(error),
    );
    socket.once('close', () => timer.cancel());
  });
}

type ListenerProcess = {
  readonly started: Promise<unknown>;
  readonly release: () => Promise<void>;
};

/** Hands the listening socket to a child process, which keeps it open but never accepts a connection. */
function moveToChildProcess(server: Server): ListenerProcess {
  try {
    const child = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore', getFileDescriptor(server)] });
    const exited = new Promise<void>((resolve) => {
      child.once('exit', () => resolve());
      child.once('error', () => resolve());
    });
    const release = (): Promise<void> => {
      child.kill('SIGKILL');
      return exited;
    };
    return { started: once(child, 'spawn'), release };
  } finally {
    // Close this process's copy. The child has inherited the socket by now, unless spawning failed.
    server.close();
  }
}
