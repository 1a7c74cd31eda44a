// Implements the `overtaken` fault: delays a request until another one has written or read one of
// its keys.
import type { Clock } from '@corral/kit';
import { haveCommonKeys } from '../requests/key-ranges.js';
import type { KeyRange } from '../requests/key-ranges.js';

type DelayedRequest = {
  readonly keys: readonly KeyRange[];
  /**
   * The delayed request's connection. It is set only if a read on another connection should also
   * release the request.
   */
  readonly ownConnection: object | undefined;
  readonly release: (isOvertaken: boolean) => void;
};

export class RequestDelayer {
  readonly #clock: Clock;
  readonly #delayedRequests = new Map<object, DelayedRequest>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#delayedRequests.size === 0;
  }

  /**
   * Delays `request` for up to `withinMs`. Resolves to true as soon as another request overtakes it, and to
   * false if the time runs out or the client abandons the request first.
   */
  async wait(
    request: object,
    condition: Omit<DelayedRequest, 'release'>,
    withinMs: number,
  ): Promise<boolean> {
    let isOvertaken = false;
    const released = new AbortController();
    this.#delayedRequests.set(request, {
      ...condition,
      release: (wasOvertaken) => {
        isOvertaken = wasOvertaken;
        released.abort();
      },
    });
    await this.#clock.sleep(withinMs, { signal: released.signal }).catch(() => undefined);
    this.#delayedRequests.delete(request);
    return isOvertaken;
  }

  /**
   * Stops delaying a request that its client has given up on. Otherwise the application's own retry would be
   * mistaken for a competing request.
   */
  onAbandoned(request: object): void {
    this.#delayedRequests.get(request)?.release(false);
    this.#delayedRequests.delete(request);
  }

  releaseAll(): void {
    for (const { release } of this.#delayedRequests.values()) release(false);
  }

  onRead(keys: readonly KeyRange[], connection: object): void {
    for (const {
      keys: delayedKeys,
      ownConnection = connection,
      release,
    } of this.#delayedRequests.values()) {
      if (ownConnection !== connection && haveCommonKeys(delayedKeys, keys)) release(true);
    }
  }

  onWritten(keys: readonly KeyRange[]): void {
    for (const delayed of this.#delayedRequests.values()) {
      if (haveCommonKeys(delayed.keys, keys)) delayed.release(true);
    }
  }
}
