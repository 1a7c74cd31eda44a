// Aborts a connection so that the peer sees a failure.
import type { Duplex } from 'node:stream';

/**
 * Closes the connection with a TCP reset. The system rejects a reset while this side's shutdown is
 * in progress, and Node then keeps the socket open and never exits. In that case the peer gets the
 * normal close instead.
 */
export function resetConnection(socket: Duplex & { resetAndDestroy(): unknown }): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else if (!socket.destroyed) socket.resetAndDestroy();
}
