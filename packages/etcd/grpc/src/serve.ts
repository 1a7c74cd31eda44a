// Connects a socket to the HTTP/2 implementation for the lifetime of the connection.
import type { Socket } from 'node:net';
import type { Timer } from '@corral/kit';
import { Connection } from './connection.js';
import { Keepalive } from './guards/keepalive.js';
import type { GrpcConnection, GrpcOptions } from './api/options.js';

const defaultKeepaliveIntervalMs = 2 * 60 * 60 * 1_000;
const defaultKeepaliveTimeoutMs = 20_000;

/**
 * Serves HTTP/2 on a plain or TLS socket. `firstBytes` is what another reader has already read from
 * the socket, and starts with `PRI`. That reader must have removed its listeners.
 */
export function serveGrpc(
  socket: Socket,
  firstBytes: Buffer,
  options: GrpcOptions,
): GrpcConnection {
  const { clock, keepaliveTimeoutMs: timeoutMs = defaultKeepaliveTimeoutMs } = options;
  let lingerTimer: Timer | undefined;
  const connection = new Connection(socket, options, () => {
    // Give the client time to read the final frames, which closing the socket immediately could
    // discard.
    lingerTimer = clock.setTimer(timeoutMs, () => socket.destroy(), { background: true });
  });
  const keepalive = new Keepalive({
    clock,
    intervalMs: options.keepaliveIntervalMs ?? defaultKeepaliveIntervalMs,
    timeoutMs,
    sendPing: () => connection.ping(),
    onTimeout: () => socket.destroy(),
  });
  const closed = new Promise<void>((resolve) => {
    const onClose = (): void => {
      lingerTimer?.cancel();
      keepalive.close();
      connection.close();
      resolve();
    };
    if (socket.closed) onClose();
    else socket.once('close', onClose);
  });
  // Ignore socket errors, because Node then closes the socket, and `onClose` cleans up.
  socket.on('error', () => undefined);
  socket.on('data', (chunk: Buffer) => {
    keepalive.recordActivity();
    connection.receive(chunk);
  });
  socket.once('end', () => {
    connection.close();
    socket.end();
  });
  socket.setNoDelay(true);
  connection.receive(firstBytes);
  socket.resume();
  return {
    drain() {
      connection.drain();
      return closed;
    },
    close: () => socket.destroy(),
  };
}
