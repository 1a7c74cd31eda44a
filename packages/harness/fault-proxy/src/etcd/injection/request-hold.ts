// Implements a hold: a period that starts at the first fault of a run, and lasts until the proxy's owner ends
// it. The owner is notified at the start, and one chosen request is delayed until the end.
import type { RequestFault, RecordedRequest } from '../../requests/types.js';

export type HoldOptions = {
  /** The request that starts the hold in a run without a fault. It may be the same as `request`. */
  readonly trigger?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The request to delay, if it arrives during the hold. It is recorded like any other request. */
  readonly request?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /**
   * Called once, before any client can observe the fault. The hold lasts until the returned promise
   * resolves.
   */
  readonly start: () => Promise<void>;
};

export class RequestHold {
  readonly #options: HoldOptions;
  #hasStarted = false;
  /** Resolves when the hold ends. Undefined before and after the hold. */
  #released: Promise<void> | undefined;

  constructor(options: HoldOptions) {
    this.#options = options;
  }

  get isActive(): boolean {
    return this.#released !== undefined;
  }

  start(): void {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    this.#released = this.#options.start().then(() => (this.#released = undefined));
  }

  /** Starts the hold and returns true if this request is the `trigger` from the options. */
  startAt({ name, count }: RecordedRequest): boolean {
    const { trigger } = this.#options;
    const isTrigger = name === trigger?.name && count === trigger.count;
    if (isTrigger) this.start();
    return isTrigger;
  }

  /**
   * Returns the promise that the request must wait for, if any. Watch events never wait, because the relays
   * cannot delay them.
   */
  getDelay({ name, count, sort }: RecordedRequest): Promise<void> | undefined {
    const { request } = this.#options;
    const isTarget = name === request?.name && count === request.count && sort !== 'event';
    return isTarget ? this.#released : undefined;
  }
}
