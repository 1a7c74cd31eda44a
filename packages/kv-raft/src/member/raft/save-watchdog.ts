// Detects a stalled disk, on which a write to the Raft log neither completes nor fails. It counts
// ticks instead of reading the clock, so that a pause of the process does not look like a stall.
import type { SaveBatch, Storage } from '../../disk/storage.js';

/** Far longer than a sync on a busy disk, but shorter than etcdctl's request timeout of 5 s. */
export const stallTimeoutMs = 3_000;

export class SaveWatchdog implements Pick<Storage, 'save'> {
  readonly #storage: Pick<Storage, 'save'>;
  readonly #tickMs: number;
  #pendingSaves = 0;
  /** How long saves have been pending without any of them completing. */
  #waitedMs = 0;

  constructor(storage: Pick<Storage, 'save'>, tickMs: number) {
    this.#storage = storage;
    this.#tickMs = tickMs;
  }

  get isStalled(): boolean {
    return this.#waitedMs >= stallTimeoutMs;
  }

  save(batch: SaveBatch): Promise<void> {
    this.#pendingSaves += 1;
    const saving = this.#storage.save(batch);
    saving.then(this.#onSettled, this.#onSettled);
    return saving;
  }

  tick(): void {
    if (this.#pendingSaves > 0) this.#waitedMs += this.#tickMs;
  }

  readonly #onSettled = (): void => {
    this.#pendingSaves -= 1;
    this.#waitedMs = 0;
  };
}
