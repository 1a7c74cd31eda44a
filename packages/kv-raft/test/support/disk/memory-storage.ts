// In-memory storage. A batch survives a restart once its save has resolved. Tests can delay saves
// to simulate a slow disk, or make them fail.
import type { Entry, HardState, SnapshotMeta } from '@corral/raft';
import { StorageFailure } from '../../../src/disk/errors.js';
import type {
  Identity,
  RecoveredState,
  SaveBatch,
  SnapshotWriter,
  Storage,
  StorageStats,
} from '../../../src/disk/storage.js';

type HeldSave = {
  readonly batch: SaveBatch;
  readonly done: () => void;
  readonly fail: (e: unknown) => void;
};

export class MemoryStorage implements Storage {
  readonly identity: Identity;
  readonly savedBatches: SaveBatch[] = [];
  readonly committedSnapshots: SnapshotMeta[] = [];
  /** Awaited before a snapshot is created. May throw. */
  beforeSnapshot: () => Promise<void> | void = () => undefined;
  /** Awaited before a snapshot is read. */
  beforeRead: (meta: SnapshotMeta) => Promise<void> = () => Promise.resolve();
  #entries: Entry[] = [];
  #hardState: HardState;
  #snapshot: SnapshotMeta | undefined;
  readonly #files = new Map<number, Uint8Array[]>();
  readonly #spaceListeners: ((state: 'full' | 'ok') => void)[] = [];
  readonly #failureListeners: ((error: unknown) => void)[] = [];
  #held: HeldSave[] = [];
  #isHolding = false;
  #isFull = false;
  #failure: StorageFailure | undefined;

  constructor(identity: Identity, entries: readonly Entry[], hardState: HardState) {
    this.identity = identity;
    this.#entries = [...entries];
    this.#hardState = hardState;
  }

  get stats(): StorageStats {
    const lastSavedIndex = this.#entries.at(-1)?.index ?? this.#snapshot?.index ?? 0;
    return { fsyncs: this.savedBatches.length, lastFsyncMs: 0, lastSavedIndex };
  }

  isSyncing(): boolean {
    return this.#held.length > 0 && !this.#isFull;
  }

  /** Blocks all saves until `release` is called. */
  hold(): void {
    this.#isHolding = true;
  }

  release(): void {
    this.#isHolding = false;
    for (const { batch, done } of this.#held.splice(0)) {
      this.#write(batch);
      done();
    }
  }

  /** Makes all blocked and future saves fail with an I/O error. */
  fail(): void {
    this.#failure = new StorageFailure('E_STORAGE_FAILED', 'writing the log failed: EIO');
    for (const { fail } of this.#held.splice(0)) fail(this.#failure);
  }

  reportSpace(state: 'full' | 'ok'): void {
    this.#isFull = state === 'full';
    for (const listener of this.#spaceListeners) listener(state);
  }

  /** Returns the state that a restarted member would find. Saves that are still blocked are lost. */
  recover(): RecoveredState {
    this.#held = [];
    this.#isHolding = false;
    const meta = this.#snapshot;
    const hardState = {
      ...this.#hardState,
      commit: Math.max(this.#hardState.commit, meta?.index ?? 0),
    };
    return {
      identity: this.identity,
      hardState,
      snapshot:
        meta === undefined ? undefined : { meta, chunks: this.#files.get(meta.index) ?? [] },
      entries: [...this.#entries],
    };
  }

  save(batch: SaveBatch): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      if (this.#isHolding) {
        this.#held.push({ batch, done: resolve, fail: reject });
        return;
      }
      setImmediate(() => {
        this.#write(batch);
        resolve();
      });
    });
  }

  async createSnapshot(meta: SnapshotMeta): Promise<SnapshotWriter> {
    const chunks: Uint8Array[] = [];
    await this.beforeSnapshot();
    return {
      write: (chunk) => {
        chunks.push(Buffer.from(chunk));
        return Promise.resolve();
      },
      finish: () => {
        this.#files.set(meta.index, chunks);
        return Promise.resolve();
      },
      abandon: () => Promise.resolve(),
    };
  }

  commitSnapshot(meta: SnapshotMeta): Promise<void> {
    this.committedSnapshots.push(meta);
    if (meta.index > (this.#snapshot?.index ?? 0)) this.#snapshot = meta;
    return Promise.resolve();
  }

  async *readSnapshot(meta: SnapshotMeta): AsyncIterable<Uint8Array> {
    await this.beforeRead(meta);
    for (const chunk of this.#files.get(meta.index) ?? []) {
      yield chunk;
    }
  }

  onSpace(listener: (state: 'full' | 'ok') => void): void {
    this.#spaceListeners.push(listener);
  }

  onFailure(listener: (error: unknown) => void): void {
    this.#failureListeners.push(listener);
  }

  /** Simulates a disk failure that is detected while no save is in flight. */
  reportFailure(error: unknown): void {
    for (const listener of this.#failureListeners) listener(error);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #write(batch: SaveBatch): void {
    this.savedBatches.push(batch);
    this.#hardState = batch.hardState ?? this.#hardState;
    if (batch.installed !== undefined) {
      this.#snapshot = batch.installed;
      this.#entries = [];
    }
    for (const run of batch.runs) {
      const firstIndex = run[0]?.index ?? 0;
      this.#entries = [...this.#entries.filter(({ index }) => index < firstIndex), ...run];
    }
  }
}
