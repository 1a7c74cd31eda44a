// Handles a full disk: the member rejects its clients' writes and gives up leadership. If it stayed
// leader, the entries that the other members keep committing would pile up in its memory, waiting
// to be saved.
import type { Logger } from '@corral/kit';
import type { RaftHost } from './raft-host.js';
import type { Storage } from '../../disk/storage.js';

type DiskFullHandlerOptions = {
  readonly storage: Pick<Storage, 'onSpace'>;
  readonly logger: Logger;
  readonly host: Pick<RaftHost, 'isSaving'>;
  /**
   * Tries to transfer leadership, if this member is the leader. Resolves when the attempt is over,
   * even if it failed.
   */
  readonly transferLeadership: () => Promise<void>;
};

export class DiskFullHandler {
  readonly #options: DiskFullHandlerOptions;
  #isFull = false;
  #isTransferring = false;

  constructor(options: DiskFullHandlerOptions) {
    this.#options = options;
    options.storage.onSpace((state) => {
      this.#isFull = state === 'full';
      const message = this.#isFull ? 'disk is full: writes are rejected' : 'disk has space again';
      options.logger.warn(message);
      if (this.#isFull) this.#startTransfer();
    });
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /**
   * Retries the leadership transfer while the disk is full. The last attempt may have failed, or
   * this member may have been elected since. Retries happen only while a disk write is blocked, or
   * else leadership would rotate forever if all disks were full.
   */
  tick(): void {
    if (this.#isFull && this.#options.host.isSaving) this.#startTransfer();
  }

  #startTransfer(): void {
    if (this.#isTransferring) return;
    this.#isTransferring = true;
    void this.#options.transferLeadership().finally(() => {
      this.#isTransferring = false;
    });
  }
}
