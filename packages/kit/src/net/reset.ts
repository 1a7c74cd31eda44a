// Aborts a connection so that the peer sees a failure.
import type { Duplex } from 'node:stream';

/**
 * Closes the connection with a TCP reset. If this side is already shutting down, destroys the
 * socket without a reset. A reset would fail in that state, and Node would keep the socket open and
 * never exit.
 */
export function resetConnection(socket: Duplex & { resetAndDestroy(): unknown }): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else if (!socket.destroyed) socket.resetAndDestroy();
}
