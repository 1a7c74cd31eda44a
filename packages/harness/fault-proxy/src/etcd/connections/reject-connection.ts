// Rejects a connection that was accepted although the server should appear to be down.
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';

/**
 * Resets the connection only after the client has sent data. In Node 20, `fetch` never settles if
 * its first connection is reset earlier.
 */
export function rejectConnection(socket: Socket): void {
  socket.on('error', () => socket.destroy());
  socket.once('end', () => socket.destroy());
  socket.once('data', () => resetConnection(socket));
  socket.unref().resume();
}
