// The simulated disk of one member. Saves become durable atomically and in order, and several can
// share one sync. A crash keeps a random prefix of the pending saves and loses the rest, because a
// write can reach the disk before its completion is reported.
import type { Prng } from '@corral/kit';
import type { Entry, HardState, Message, Ready, Recovered, SnapshotMeta } from '../../src/index.js';
import type { SimOptions } from './options.js';

/** A snapshot and its data. In the simulation, the data is the hash of the log that the snapshot covers. */
export type StoredSnapshot = { readonly meta: SnapshotMeta; readonly state: number };

type Save = {
  readonly number: number;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: StoredSnapshot | undefined;
  readonly messagesAfterSave: readonly Message[];
};

export type DiskHost = {
  readonly prng: Prng;
  readonly options: SimOptions['disk'];
  now(): number;
  schedule(time: number, run: () => void): void;
  /** Called once all Readys up to `number` are durable. */
  onSaved(number: number, messages: readonly Message[]): void;
};

export class Disk {
  readonly #host: DiskHost;
  hardState: HardState = { term: 0, vote: undefined, commit: 0 };
  snapshot: StoredSnapshot | undefined;
  entries: Entry[] = [];
  slowUntil = 0;
  #saves: Save[] = [];
  /** A hard state with a new commit index that has not been synced yet. */
  #unsynced: HardState | undefined;
  #syncsInFlight = 0;
  #lastSyncAt = 0;
  #incarnation = 0;

  constructor(host: DiskHost) {
    this.#host = host;
  }

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? this.snapshot?.meta.index ?? 0;
  }

  /** True if the entry is in the durable log or covered by a snapshot. */
  holds(index: number, term: number): boolean {
    if (index <= (this.snapshot?.meta.index ?? 0)) return true;
    const firstIndex = this.entries[0]?.index ?? Infinity;
    return this.entries[index - firstIndex]?.term === term;
  }

  recover(): Recovered {
    const { hardState, entries } = this;
    return { hardState, snapshot: this.snapshot?.meta, entries: [...entries] };
  }

  /**
   * Starts saving a Ready. Returns true if there is nothing to wait for: the Ready needs no sync
   * and no earlier save is pending.
   */
  save(ready: Ready, snapshot: StoredSnapshot | undefined): boolean {
    const { number, hardState, entries, messagesAfterSave } = ready;
    if (!ready.mustSync && this.#saves.length === 0) {
      this.#unsynced = hardState ?? this.#unsynced;
      return true;
    }
    this.#saves.push({ number, hardState, entries, snapshot, messagesAfterSave });
    this.#startSync();
    return false;
  }

  /** Stores a snapshot that the member took itself, and discards the entries before `keepFrom`. */
  compact(snapshot: StoredSnapshot, keepFrom: number): void {
    this.snapshot = snapshot;
    this.entries = this.entries.filter(({ index }) => index >= keepFrom);
  }

  crash(): void {
    const { prng } = this.#host;
    const survivingCount = prng.below(this.#saves.length + 1);
    if (this.#unsynced !== undefined && prng.next() < 0.5) this.hardState = this.#unsynced;
    for (const save of this.#saves.slice(0, survivingCount)) this.#persist(save);
    this.#saves = [];
    this.#unsynced = undefined;
    this.#syncsInFlight = 0;
    this.#incarnation += 1;
  }

  #startSync(): void {
    if (this.#syncsInFlight >= 2) return;
    const { prng, options } = this.#host;
    const now = this.#host.now();
    const extraMs = now < this.slowUntil ? options.slowMs : 0;
    const completionTime = Math.max(
      this.#lastSyncAt,
      now + (options.syncMs + extraMs) * (0.5 + prng.next()),
    );
    const lastReadyNumber = this.#saves.at(-1)!.number;
    const incarnation = this.#incarnation;
    this.#lastSyncAt = completionTime;
    this.#syncsInFlight += 1;
    this.#host.schedule(completionTime, () => {
      if (incarnation === this.#incarnation) this.#onSynced(lastReadyNumber);
    });
  }

  #onSynced(lastReadyNumber: number): void {
    this.#syncsInFlight -= 1;
    const messages: Message[] = [];
    let number = 0;
    while ((this.#saves[0]?.number ?? Infinity) <= lastReadyNumber) {
      const save = this.#saves.shift()!;
      this.#persist(save);
      messages.push(...save.messagesAfterSave);
      number = save.number;
    }
    if (this.#saves.length > 0) this.#startSync();
    if (number > 0) this.#host.onSaved(number, messages);
  }

  #persist(save: Save): void {
    if (save.hardState !== undefined) {
      this.hardState = save.hardState;
      this.#unsynced = undefined;
    }
    if (save.snapshot !== undefined) {
      this.snapshot = save.snapshot;
      this.entries = [];
    }
    const first = save.entries[0];
    if (first === undefined) return;
    const start = this.entries[0]?.index ?? first.index;
    this.entries.length = first.index - start;
    for (const entry of save.entries) this.entries.push(entry);
  }
}
