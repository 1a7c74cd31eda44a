// Measures how long a write to the Raft log has neither completed nor failed. It counts ticks
// instead of reading the clock, so that a paused or CPU-starved process does not blame its disk.
import type { SaveBatch, Storage } from '../../disk/storage.js';

/** Far longer than a sync on a busy disk, but shorter than etcdctl's request timeout of 5 s. */
export const stallTimeoutMs = 3_000;

type WatchedStorage = Pick<Storage, 'save' | 'isSyncing' | 'stats'>;

export class SaveWatchdog implements Pick<Storage, 'save'> {
  readonly #storage: WatchedStorage;
  readonly #tickMs: number;
  readonly #overdueMs: number;
  #pendingSaves = 0;
  /** How long saves have been pending without any of them completing. */
  #waitedMs = 0;
  /** How many consecutive ticks have found the current sync in progress. */
  #syncTicks = 0;
  #wasOverdue = false;
  /** Whether the previous save was stalled, and the disk has been busy since. */
  #wasStalled = false;
  #fsyncsAtLastTick = 0;
  #hasJustSynced = false;

  constructor(storage: WatchedStorage, tickMs: number, overdueMs = Infinity) {
    this.#storage = storage;
    this.#tickMs = tickMs;
    this.#overdueMs = overdueMs;
  }

  get isStalled(): boolean {
    return this.#waitedMs >= stallTimeoutMs;
  }

  /** Like `isStalled`, but stays true from one stalled save to the next. */
  get keepsStalling(): boolean {
    return this.isStalled || this.#wasStalled;
  }

  /**
   * Whether a sync of the current save has taken `overdueMs`. Waiting for disk space or a new
   * segment does not make a save overdue.
   */
  get isOverdue(): boolean {
    // Do not count the first tick, because the sync may have started just before it.
    return (this.#syncTicks - 1) * this.#tickMs >= this.#overdueMs;
  }

  /** Whether a sync completed between the last two ticks. */
  get hasJustSynced(): boolean {
    return this.#hasJustSynced;
  }

  /** Whether the previous save was overdue when it completed. */
  get wasOverdue(): boolean {
    return this.#wasOverdue;
  }

  save(batch: SaveBatch): Promise<void> {
    this.#pendingSaves += 1;
    const saving = this.#storage.save(batch);
    saving.then(this.#onSettled, this.#onSettled);
    return saving;
  }

  tick(): void {
    if (this.#pendingSaves > 0) this.#waitedMs += this.#tickMs;
    else this.#wasStalled = false;
    const { fsyncs } = this.#storage.stats;
    this.#hasJustSynced = fsyncs !== this.#fsyncsAtLastTick;
    this.#fsyncsAtLastTick = fsyncs;
    // Keep a save overdue until it completes, even between the several syncs that a new segment needs.
    // Otherwise a leader would resume ticking and step down, because followers on equally slow disks cannot
    // reply yet.
    if (this.#pendingSaves > 0 && this.isOverdue) return;
    this.#syncTicks = this.#storage.isSyncing?.() === true ? this.#syncTicks + 1 : 0;
  }

  readonly #onSettled = (): void => {
    this.#pendingSaves -= 1;
    this.#wasStalled = this.isStalled;
    this.#waitedMs = 0;
    this.#wasOverdue = this.isOverdue;
    this.#syncTicks = 0;
  };
}
