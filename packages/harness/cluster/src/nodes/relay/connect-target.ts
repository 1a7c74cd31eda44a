// Connects a relay to its target after the relay has accepted a client's connection.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';

/**
 * Decides whether the daemon has enough free file descriptors to keep a client's socket open. See
 * `DescriptorReserve`.
 */
export type AdmitConnection = (socket: Socket) => boolean;

/** How long a relay waits before it tries to listen again, if no file descriptor was free. */
export const listenRetryMs = 500;

/**
 * Connects to `address` for the client socket `accepted`, and calls `onConnect`. Resets `accepted` instead if
 * the target is unreachable, or if `admit` rejects either socket.
 */
export function connectTarget(
  accepted: Socket,
  address: { readonly host: string; readonly port: number },
  admit: AdmitConnection,
  onConnect: (target: Socket) => void,
): void {
  accepted.on('error', () => undefined);
  if (!admit(accepted)) {
    resetConnection(accepted);
    return;
  }
  const target = connect({ ...address, allowHalfOpen: true, noDelay: true });
  accepted.on('error', () => target.destroy());
  target.once('error', () => resetConnection(accepted));
  target.once('connect', () => {
    if (!admit(target)) {
      target.destroy();
      resetConnection(accepted);
      return;
    }
    target.removeAllListeners('error');
    accepted.removeAllListeners('error');
    onConnect(target);
  });
}
