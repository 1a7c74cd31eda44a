// Batches writes to the Raft log (group commit). There is no timer: everything that arrives while
// one batch is being synced forms the next batch. A `Ready` that needs no sync completes together
// with the pending batch. A new commit index causes no write of its own, and is saved with the next
// batch.
import type { Entry, HardState, Message, Ready } from '@corral/raft';
import type { SaveBatch, Storage } from '../../disk/storage.js';

type Batch = {
  readonly runs: (readonly Entry[])[];
  installed: SaveBatch['installed'];
  lastReadyNumber: number;
  readonly messages: Message[];
};

type SaveQueueOptions = {
  readonly storage: Pick<Storage, 'save'>;
  /**
   * Called when every `Ready` up to `readyNumber` is durable. `messages` were waiting for that, and
   * may now be sent.
   */
  readonly onSaved: (readyNumber: number, messages: readonly Message[]) => void;
  readonly onFailure: (error: unknown) => void;
};

export class SaveQueue {
  readonly #options: SaveQueueOptions;
  #next: Batch | undefined;
  /**
   * The batch that is being written. Only one is written at a time. A second batch would be nearly
   * empty, and later entries would have to wait for both.
   */
  #inFlight: Batch | undefined;
  #hardState: HardState | undefined;
  #hardStateUnsaved = false;

  constructor(options: SaveQueueOptions) {
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#inFlight !== undefined;
  }

  add(ready: Ready): void {
    if (ready.hardState !== undefined) {
      this.#hardState = ready.hardState;
      this.#hardStateUnsaved = true;
    }
    if (ready.mustSync) {
      this.#next ??= emptyBatch();
      if (ready.snapshot !== undefined) {
        this.#next.installed = ready.snapshot;
        this.#next.runs.length = 0;
      }
      if (ready.entries.length > 0) this.#next.runs.push(ready.entries);
      addReadyToBatch(this.#next, ready);
      return;
    }
    const outstanding = this.#next ?? this.#inFlight;
    if (outstanding === undefined) this.#options.onSaved(ready.number, ready.messagesAfterSave);
    else addReadyToBatch(outstanding, ready);
  }

  /** Starts saving the next batch, unless one is still in flight. */
  flush(): void {
    const batch = this.#next;
    if (batch === undefined || this.#inFlight !== undefined) return;
    this.#next = undefined;
    this.#inFlight = batch;
    this.#hardStateUnsaved = false;
    // It is safe to include the latest commit index, because every entry up to it is in this batch
    // or an earlier one.
    const { runs, installed } = batch;
    const hardState = this.#hardState;
    const { storage, onSaved, onFailure } = this.#options;
    storage.save({ runs, hardState, installed }).then(() => {
      this.#inFlight = undefined;
      onSaved(batch.lastReadyNumber, batch.messages);
    }, onFailure);
  }

  /** Saves the commit index if it has changed and there is no batch to save it with. Called periodically. */
  flushIdle(): void {
    if (!this.#hardStateUnsaved || this.#next !== undefined || this.isBusy) return;
    this.#hardStateUnsaved = false;
    const { storage, onFailure } = this.#options;
    storage.save({ runs: [], hardState: this.#hardState, installed: undefined }).catch(onFailure);
  }
}

function emptyBatch(): Batch {
  return { runs: [], installed: undefined, lastReadyNumber: 0, messages: [] };
}

function addReadyToBatch(batch: Batch, ready: Ready): void {
  batch.lastReadyNumber = ready.number;
  for (const message of ready.messagesAfterSave) batch.messages.push(message);
}
