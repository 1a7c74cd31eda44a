// Watches the store that backs all API servers, and feeds its events to the current run's recording.
import { EventEmitter, once } from 'node:events';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { errorMessage, notObserved } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { Recording } from './recording.js';
import type { ObservedChanges } from './recording.js';

/**
 * A key that is written to synchronize with the watch. Once the watch has delivered that write, it
 * has delivered all earlier ones.
 */
const markerKey = '/corral-marker';
/**
 * How long to wait for the watch to deliver a write of `markerKey`. A timeout is needed because the watch
 * reconnects indefinitely.
 */
const catchUpTimeoutMs = 30_000;
/**
 * The longest acceptable lag of the watch. A change is timestamped when the watch delivers it. So with a longer
 * lag, a change from before the test's final checks could seem to come after them.
 */
const lagMaxMs = 1_000;

export class ChangeLog {
  readonly #store: Etcd3Client;
  readonly #clock: Clock;
  readonly #progress = new EventEmitter().setMaxListeners(0);
  #run: { readonly recording: Recording; readonly stopped: AbortController } | undefined;
  #markerRevision = 0;
  /** The wall-clock time at which the watch last delivered a change other than the marker. */
  #lastChangeAt = -Infinity;

  constructor(store: Etcd3Client, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Starts recording the API server whose etcd keys start with `prefix`, and discards any previous recording. */
  async start(prefix: string): Promise<void> {
    this.close();
    const { revision } = await this.#store.list(markerKey);
    const run = { recording: new Recording(), stopped: new AbortController() };
    run.recording.include(prefix, { skipsFirstCrds: false });
    this.#run = run;
    void this.#watch(run.recording, revision + 1, run.stopped.signal)
      .catch((error: unknown) =>
        run.recording.invalidate(`the watch on etcd failed: ${errorMessage(error)}`),
      )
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
  invalidate(reason: string): void {
    this.#run?.recording.invalidate(reason);
  }

  /** The key prefixes of the API servers being recorded. */
  get prefixes(): readonly string[] {
    return this.#run?.recording.prefixes ?? [];
  }

  /** Returns the changes so far, and keeps recording. The next call returns only later changes. */
  async take(): Promise<ObservedChanges> {
    return (await this.#catchUp())?.take() ?? notObserved('the recording had been stopped');
  }

  /** Stops recording, and returns all changes since `start`. */
  async finish(): Promise<ObservedChanges> {
    const changes = await this.take();
    this.close();
    return changes;
  }

  close(): void {
    this.#run?.stopped.abort();
    this.#run = undefined;
  }

  async #watch(recording: Recording, fromRevision: number, signal: AbortSignal): Promise<void> {
    const options = { fromRevision, previous: true, signal };
    for await (const event of this.#store.watch({ prefix: '/' }, options)) {
      if (signal.aborted) return;
      if (event.kv.key === markerKey) {
        this.#markerRevision = event.kv.modRevision;
        this.#progress.emit('marker');
      } else {
        this.#lastChangeAt = this.#clock.wallTime();
        recording.add(event, this.#lastChangeAt);
      }
    }
  }

  async #catchUp(): Promise<Recording | undefined> {
    const run = this.#run;
    if (run === undefined) return undefined;
    const { recording, stopped } = run;
    const timeout = this.#clock.setTimer(catchUpTimeoutMs, () => {
      recording.invalidate(`etcd did not deliver the changes within ${catchUpTimeoutMs / 1000} s`, {
        isTransient: true,
      });
      stopped.abort();
    });
    try {
      const { revision } = await this.#store.put(markerKey, '', { signal: stopped.signal });
      const writtenAt = this.#clock.wallTime();
      while (this.#markerRevision < revision)
        await once(this.#progress, 'marker', { signal: stopped.signal });
      if (this.#lastChangeAt - writtenAt > lagMaxMs)
        recording.invalidate('the watch on etcd lagged, so the times of the changes are unknown', {
          isTransient: true,
        });
    } catch (error) {
      recording.invalidate(`the last changes could not be read from etcd: ${errorMessage(error)}`);
    } finally {
      timeout.cancel();
    }
    return recording;
  }
}
