// A watch that stays on one member, and whose events a sequence compares with the writes that it made.
import type { Change } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { ChangeSource } from '../../store/change-source.js';

const pollIntervalMs = 25;
/** A member that is up to date and responding has at least 10 s to deliver an event. */
const pollsMax = 400;

export class WatchProbe implements AsyncDisposable {
  readonly changes: Change[] = [];
  /** Whether the member ended the watch because it no longer has the next event. */
  isHistoryGone = false;
  readonly #source: ChangeSource;
  readonly #stopped = new AbortController();
  readonly #watchLoop: Promise<void>;
  #failure: { readonly error: unknown } | undefined;

  constructor(source: ChangeSource, fromRevision: number) {
    this.#source = source;
    this.#watchLoop = this.#run(fromRevision);
  }

  /** Resolves when the watch has reached `revision`, has ended, or is stuck. Rejects if a request fails. */
  async waitFor(revision: number): Promise<void> {
    // Count the member's responses instead of the time, so that a stalled machine is not taken for a stuck watch.
    for (let polls = 0; polls < pollsMax; polls += 1) {
      if (this.#failure !== undefined) throw this.#failure.error;
      if (this.isHistoryGone || this.changes.some(({ index }) => index >= revision)) return;
      await this.#source.describeGap(revision);
      await systemClock.sleep(pollIntervalMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    await this.#watchLoop;
  }

  async #run(fromRevision: number): Promise<void> {
    try {
      for await (const change of this.#source.watch(fromRevision, this.#stopped.signal))
        this.changes.push(change);
    } catch (error) {
      if (this.#source.isHistoryGone(error)) this.isHistoryGone = true;
      else this.#failure = { error };
    }
  }
}
