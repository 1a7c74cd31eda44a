// Serves connections that the parent process passes over IPC. The server never listens itself.
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { DashboardIdleMessage } from '@corral/cluster';
import type { Clock, Timer } from '@corral/kit';

type ParentChannel = {
  on(event: 'message', listener: (message: unknown, handle: unknown) => void): unknown;
  readonly send?: ((message: DashboardIdleMessage) => unknown) | undefined;
};

/**
 * Hands each incoming connection to `server`. After `idleMs` without an open connection, reports
 * the number of connections received so far to the parent.
 */
export function serveParentConnections(
  server: Server,
  parent: ParentChannel,
  { clock, idleMs }: { readonly clock: Clock; readonly idleMs: number },
): void {
  let receivedCount = 0;
  let openCount = 0;
  let timer: Timer | undefined;
  const resetIdleTimer = (): void => {
    timer?.cancel();
    if (openCount > 0) return;
    timer = clock.setTimer(idleMs, () => {
      parent.send?.({ idleAfter: receivedCount });
      resetIdleTimer();
    });
  };
  parent.on('message', (message, handle) => {
    if (message !== 'connection') return;
    receivedCount += 1;
    // The handle is undefined if the client disconnected while the socket was in transit.
    const socket = handle as Socket | undefined;
    if (socket !== undefined) {
      openCount += 1;
      socket.once('close', () => {
        openCount -= 1;
        resetIdleTimer();
      });
      server.emit('connection', socket);
      socket.resume();
    }
    resetIdleTimer();
  });
  resetIdleTimer();
}
