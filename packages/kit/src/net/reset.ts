// Ends a connection as one that has failed.
import type { Duplex } from 'node:stream';

/**
 * With a reset. The system refuses that while the end of this side is under way: Node then keeps the socket open, and
 * its process never exits. The other side gets that end instead.
 */
export function resetConnection(socket: Duplex & { resetAndDestroy(): unknown }): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy();
  else if (!socket.destroyed) socket.resetAndDestroy();
}
