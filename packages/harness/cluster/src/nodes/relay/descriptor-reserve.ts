// Keeps clients from using up the daemon's file descriptors, which it also needs for the members' connections to each
// other, for starting units and for commands.
import type { Server, Socket } from 'node:net';
import { fileDescriptorsMax, reservedDescriptors } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';

/**
 * The number of reserved descriptors is at most this fraction of the open client sockets, so that a few
 * clients can still connect under a low descriptor limit.
 */
const reserveShareMax = 1 / 4;
const warningIntervalMs = 60_000;

export class DescriptorReserve {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #limit = fileDescriptorsMax();
  #socketCount = 0;
  #nextWarningAt = -Infinity;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * Whether a client may keep a new, connected socket. If not, the caller must close it. The kernel assigns the lowest
   * free descriptor, so the socket's descriptor shows how many are left, whichever thread uses the others.
   */
  readonly admit = (socket: Socket): boolean => {
    const reserve = Math.min(reservedDescriptors, this.#socketCount * reserveShareMax);
    if (getFileDescriptor(socket) >= this.#limit - reserve) {
      this.#warn();
      return false;
    }
    this.#socketCount += 1;
    socket.once('close', () => (this.#socketCount -= 1));
    return true;
  };

  #warn(): void {
    if (this.#clock.now() < this.#nextWarningAt) return;
    this.#nextWarningAt = this.#clock.now() + warningIntervalMs;
    this.#logger.warn(
      'rejecting client connections, because the cluster daemon is running out of file descriptors. ' +
        'Close unused connections, or raise "ulimit -n" and restart the cluster',
      { limit: this.#limit, clientSockets: this.#socketCount },
    );
  }
}

/** Returns the file descriptor of a socket or server, which must be open. */
export function getFileDescriptor(owner: Server | Socket): number {
  const { _handle: handle } = owner as unknown as { readonly _handle: { readonly fd: number } };
  return handle.fd;
}
