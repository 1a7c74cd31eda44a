// Shares one boot among concurrent commands. The first command starts the boot, which is canceled
// if that command disconnects. The others wait for the same result.
import { ClusterError } from '@corral/kit';
import type { CallContext } from '@corral/kit';

/** Tells a command that it has joined a boot that another command started. */
export const joinedEvent = { kind: 'joined' } as const;
export type JoinedEvent = typeof joinedEvent;

export class SharedBoot {
  readonly #boot: (context: CallContext) => Promise<void>;
  #running: Promise<void> | undefined;

  /** `boot` must settle only after the cluster has been verified, or after the boot has been rolled back. */
  constructor(boot: (context: CallContext) => Promise<void>) {
    this.#boot = boot;
  }

  get isRequested(): boolean {
    return this.#running !== undefined;
  }

  async run(context: CallContext): Promise<void> {
    if (this.#running === undefined) {
      this.#running = this.#boot(context);
      return this.#running;
    }
    context.emit(joinedEvent);
    return this.#running.catch((error: unknown) => {
      const message = 'another command was booting this cluster, and that boot failed';
      throw error instanceof ClusterError
        ? error
        : new ClusterError('E_FAILED', message, { cause: error });
    });
  }
}
