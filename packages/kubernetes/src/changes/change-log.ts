// Watches the store below all API servers, and passes what happens there to the recording of the current run.
import { EventEmitter, once } from 'node:events';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import type { ObjectChange } from '@corral/witness/kubernetes';
import { Recording } from './recording.js';

/** When the watch has seen a write of this key, it has seen all earlier writes. */
const markerKey = '/corral-marker';

export class ChangeLog {
  readonly #store: Etcd3Client;
  readonly #progress = new EventEmitter().setMaxListeners(0);
  #run: { readonly recording: Recording; readonly over: AbortController } | undefined;
  #revision = 0;

  constructor(store: Etcd3Client) {
    this.#store = store;
  }

  /** Records the server with that prefix from now on. */
  async begin(prefix: string): Promise<void> {
    this.close();
    const { revision } = await this.#store.list(markerKey);
    const run = { recording: new Recording(), over: new AbortController() };
    run.recording.include(prefix, { skipsFirstCrds: false });
    this.#run = run;
    void this.#watch(run.recording, revision + 1, run.over.signal)
      .catch(() => run.recording.giveUp())
      .finally(() => run.over.abort());
  }

  /** Records a server of envtest too, without what has happened there so far. */
  async include(prefix: string): Promise<void> {
    (await this.#caughtUp())?.include(prefix, { skipsFirstCrds: true });
  }

  /** Later changes of that server are not the run's. */
  async exclude(prefix: string): Promise<void> {
    (await this.#caughtUp())?.exclude(prefix);
  }

  /** The run has a server whose objects cannot be seen. */
  giveUp(): void {
    this.#run?.recording.giveUp();
  }

  /** All changes since `start`; undefined where they are not known. */
  async end(): Promise<readonly ObjectChange[] | undefined> {
    const recording = await this.#caughtUp();
    this.close();
    return recording?.changes;
  }

  close(): void {
    this.#run?.over.abort();
    this.#run = undefined;
  }

  async #watch(recording: Recording, fromRevision: number, signal: AbortSignal): Promise<void> {
    const options = { fromRevision, previous: true, signal };
    for await (const event of this.#store.watch({ prefix: '/' }, options)) {
      if (signal.aborted) return;
      recording.add(event, systemClock.wallTime());
      if (event.kv.key !== markerKey) continue;
      this.#revision = event.kv.modRevision;
      this.#progress.emit('marker');
    }
  }

  async #caughtUp(): Promise<Recording | undefined> {
    const run = this.#run;
    if (run === undefined) return undefined;
    const { recording, over } = run;
    try {
      const { revision } = await this.#store.put(markerKey, '');
      while (this.#revision < revision)
        await once(this.#progress, 'marker', { signal: over.signal });
    } catch {
      // A recording that has ended is complete.
      if (this.#run === run) recording.giveUp();
    }
    return recording;
  }
}
