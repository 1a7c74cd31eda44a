// Ends a connection that was accepted although the server is meant to be down.
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';

/** Only when the client has spoken: `fetch` of Node 20 never settles if its first connection is reset before that. */
export function turnAway(wire: Socket): void {
  wire.on('error', () => wire.destroy());
  wire.once('end', () => wire.destroy());
  wire.once('data', () => resetConnection(wire));
  wire.unref().resume();
}
