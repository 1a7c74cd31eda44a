// Rejects a connection that was accepted although the server should appear to be down.
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';

/**
 * Resets the connection only after the client has sent data. In Node 20, `fetch` never settles if
 * its first connection is reset earlier.
 */
export function turnAway(wire: Socket): void {
  wire.on('error', () => wire.destroy());
  wire.once('end', () => wire.destroy());
  wire.once('data', () => resetConnection(wire));
  wire.unref().resume();
}
