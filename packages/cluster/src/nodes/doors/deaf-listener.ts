// An address where nobody answers at all. A server that does not accept is not enough: the kernel completes the
// handshake of those who dial, and they believe that they are connected. But once its queue is full, it drops what
// comes, and connect() hangs and tries again, as it does when a network is cut. (listen(2), tcp(7))
//
// Node accepts whatever comes, so another process holds the listening socket. It ends with the pipe to this one, so
// that the address is free whatever happens here.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { setPauseAwareTimer } from '@corral/kit';
import type { Clock } from '@corral/kit';

type Address = { readonly host: string; readonly port: number };

/** Linux takes one more than that. */
const queueMax = 1;

/** The kernel answers a dial on the same machine at once; one that it drops is tried again after a second. */
export const silentMs = 150;

/** Resolves when dials hang. Gives what frees the address, and resolves when it is free. */
export async function listenDeaf(address: Address, clock: Clock): Promise<() => Promise<void>> {
  const server = createServer();
  server.listen({ ...address, backlog: queueMax });
  await once(server, 'listening');
  const filling = Array.from({ length: queueMax + 1 }, () => connect(address));
  const filled = Promise.all(filling.map((socket) => dialled(socket, clock)));
  // Node dials in the next tick. Programs that dial before that are in the queue, and believe that they are connected.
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

/** Resolves also when there is no answer: then the queue is full of others. */
function dialled(socket: Socket, clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setPauseAwareTimer(clock, silentMs, resolve);
    socket.once('connect', resolve);
    socket.on('error', reject);
    socket.once('close', () => timer.cancel());
  });
}

type Holder = { readonly started: Promise<unknown>; readonly letGo: () => Promise<void> };

/** Moves the listening socket to another process. */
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
    // The process has the socket by now, or there is none.
    server.close();
  }
}

function descriptorOf(server: Server): number {
  const { _handle: handle } = server as unknown as { readonly _handle: { readonly fd: number } };
  return handle.fd;
}
