// Tells the proxy's owner when the first fault of a run is injected, and then delays one request
// until the owner releases it.
import type { RequestFault, RecordedRequest } from '../../requests/types.js';

export type HoldOptions = {
  /** In a run without a fault, the request that starts the hold. It may also be the one to delay. */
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
  /** Undefined before and after the hold. */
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

  /** Starts the hold if this request is its trigger, and returns whether it is. */
  startAt({ name, count }: RecordedRequest): boolean {
    const { trigger } = this.#options;
    const isTrigger = name === trigger?.name && count === trigger.count;
    if (isTrigger) this.start();
    return isTrigger;
  }

  /** Returns the promise that the request must wait for, if any. The relays cannot delay an event. */
  getDelay({ name, count, sort }: RecordedRequest): Promise<void> | undefined {
    const { request } = this.#options;
    const isTarget = name === request?.name && count === request.count && sort !== 'event';
    return isTarget ? this.#released : undefined;
  }
}
