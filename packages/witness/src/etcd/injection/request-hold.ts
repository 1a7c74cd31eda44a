// Tells the proxy's owner when the first fault of a run is injected, and then delays one request
// until the owner releases it.
import type { RequestFault, RecordedRequest } from '../../requests/types.js';

export type HoldOptions = {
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

  /** Returns the promise that the request must wait for, if any. The relays cannot delay an event. */
  getDelay({ name, count, sort }: RecordedRequest): Promise<void> | undefined {
    const { request } = this.#options;
    const isTarget = name === request?.name && count === request.count && sort !== 'event';
    return isTarget ? this.#released : undefined;
  }
}
