// Watches the store that backs all API servers, and feeds its events to the current run's recording.
import { EventEmitter, once } from 'node:events';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { Recording } from './recording.js';

/**
 * A key that is written to synchronize with the watch. Once the watch has delivered that write, it
 * has delivered all earlier ones.
 */
const markerKey = '/corral-marker';

export class ChangeLog {
  readonly #store: Etcd3Client;
  readonly #progress = new EventEmitter().setMaxListeners(0);
  #run: { readonly recording: Recording; readonly stopped: AbortController } | undefined;
  #markerRevision = 0;

  constructor(store: Etcd3Client) {
    this.#store = store;
  }

  /** Starts recording the API server whose etcd keys start with `prefix`, and discards any previous recording. */
  async start(prefix: string): Promise<void> {
    this.close();
    const { revision } = await this.#store.list(markerKey);
    const run = { recording: new Recording(), stopped: new AbortController() };
    run.recording.include(prefix, { skipsFirstCrds: false });
    this.#run = run;
    void this.#watch(run.recording, revision + 1, run.stopped.signal)
      .catch(() => run.recording.invalidate())
      .finally(() => run.stopped.abort());
  }

  /** Adds an API server that envtest started to the current recording. Its earlier changes are not recorded. */
  async include(prefix: string): Promise<void> {
    (await this.#catchUp())?.include(prefix, { skipsFirstCrds: true });
  }

  /** Stops recording a server, so that its later changes are not attributed to the run. */
  async exclude(prefix: string): Promise<void> {
    (await this.#catchUp())?.exclude(prefix);
  }

  /** Resolves once all earlier changes are recorded, so that their times precede whatever happens next. */
  async flush(): Promise<void> {
    await this.#catchUp();
  }

  /** Marks the recording as incomplete. Used when the run has a server whose objects cannot be observed. */
  invalidate(): void {
    this.#run?.recording.invalidate();
  }

  /** The key prefixes of the API servers being recorded. */
  get prefixes(): readonly string[] {
    return this.#run?.recording.prefixes ?? [];
  }

  /** Like `finish`, but the recording continues. The next call only returns later changes. */
  async take(): Promise<readonly ObjectChange[] | undefined> {
    return (await this.#catchUp())?.take();
  }

  /** Stops recording, and returns all changes since `start`. Returns undefined if the recording is incomplete. */
  async finish(): Promise<readonly ObjectChange[] | undefined> {
    const recording = await this.#catchUp();
    this.close();
    return recording?.changes;
  }

  close(): void {
    this.#run?.stopped.abort();
    this.#run = undefined;
  }

  async #watch(recording: Recording, fromRevision: number, signal: AbortSignal): Promise<void> {
    const options = { fromRevision, previous: true, signal };
    for await (const event of this.#store.watch({ prefix: '/' }, options)) {
      if (signal.aborted) return;
      recording.add(event, systemClock.wallTime());
      if (event.kv.key !== markerKey) continue;
      this.#markerRevision = event.kv.modRevision;
      this.#progress.emit('marker');
    }
  }

  async #catchUp(): Promise<Recording | undefined> {
    const run = this.#run;
    if (run === undefined) return undefined;
    const { recording, stopped } = run;
    try {
      const { revision } = await this.#store.put(markerKey, '');
      while (this.#markerRevision < revision)
        await once(this.#progress, 'marker', { signal: stopped.signal });
    } catch {
      // If the recording has already been stopped, it is complete and stays valid.
      if (this.#run === run) recording.invalidate();
    }
    return recording;
  }
}
