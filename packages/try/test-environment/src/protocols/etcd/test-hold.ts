// Implements `RunOptions.hold` for one run: after the fault, keeps the test from finishing until its
// etcd client has had time to recover.
import { rmSync, writeFileSync } from 'node:fs';
import { systemClock } from '@corral/kit';
import { holdFileVariable } from '@corral/fault-search';
import type { Hold } from '@corral/fault-search';
import type { FaultProxy, HoldOptions, PassThroughProxy } from '@corral/fault-proxy';

const pollIntervalMs = 50;

export class TestHold implements HoldOptions {
  readonly request: Hold['request'];
  readonly trigger: Hold['trigger'];
  /** The environment variables for the test command. */
  readonly variables: Readonly<Record<string, string>>;
  readonly #hold: Hold;
  readonly #file: string;
  readonly #faultProxy: FaultProxy;
  readonly #directProxy: PassThroughProxy;
  readonly #commandEnded = new AbortController();
  #released: Promise<void> | undefined;

  /** `file` is the path of a marker file, which exists for as long as the test must wait. */
  constructor(hold: Hold, file: string, faultProxy: FaultProxy, directProxy: PassThroughProxy) {
    this.request = hold.request;
    this.trigger = hold.trigger;
    this.variables = { [holdFileVariable]: file };
    this.#hold = hold;
    this.#file = file;
    this.#faultProxy = faultProxy;
    this.#directProxy = directProxy;
  }

  /**
   * Starts the hold, and resolves when it is over. The promise never rejects, because the fault proxy cannot
   * handle errors. `end` throws them instead.
   */
  start(): Promise<void> {
    if (this.#commandEnded.signal.aborted) return Promise.resolve();
    this.#released = this.#holdUntilRecovered();
    return this.#released.catch(() => undefined);
  }

  /** Ends the hold, and throws any error that occurred during it. Call this when the test command has ended. */
  async end(): Promise<void> {
    this.#commandEnded.abort();
    await this.#released;
  }

  async #holdUntilRecovered(): Promise<void> {
    const { signal } = this.#commandEnded;
    const deadline = systemClock.now() + this.#hold.maxMs;
    writeFileSync(this.#file, '');
    this.#directProxy.hold();
    try {
      do {
        const delayMs = Math.min(pollIntervalMs, deadline - systemClock.now());
        await systemClock.sleep(Math.max(0, delayMs), { signal }).catch(() => undefined);
      } while (
        !signal.aborted &&
        systemClock.now() < deadline &&
        !this.#hold.until(this.#faultProxy.seen)
      );
    } finally {
      this.#directProxy.release();
      rmSync(this.#file, { force: true });
    }
  }
}
