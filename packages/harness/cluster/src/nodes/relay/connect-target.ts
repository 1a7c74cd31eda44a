// Opens the second half of a relayed connection.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { resetConnection } from '@corral/kit';

/** Whether a client may keep a socket. See `DescriptorReserve`. */
export type Admit = (socket: Socket) => boolean;

/** How long a relay waits before it tries to listen again, if no file descriptor was free. */
export const listenRetryMs = 500;

/** Resets `accepted` instead of calling `onConnect` if the target is unreachable, or if a socket is not admitted. */
export function connectTarget(
  accepted: Socket,
  address: { readonly host: string; readonly port: number },
  admit: Admit,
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
