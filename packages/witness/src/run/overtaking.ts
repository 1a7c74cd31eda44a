// Implements the `overtaken` fault: delays a request until another one has written or read one of
// its keys.
import type { Clock } from '@corral/kit';
import { haveCommonKeys } from '../names/key-ranges.js';
import type { KeyRange } from '../names/key-ranges.js';

type Waiting = {
  readonly keys: readonly KeyRange[];
  /** If set, a read over any connection other than this one also releases the request. */
  readonly readersBesides: object | undefined;
  readonly goOn: (isOvertaken: boolean) => void;
};

export class Overtaking {
  readonly #clock: Clock;
  readonly #waiting = new Map<object, Waiting>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /**
   * Resolves to whether another request overtook `request` within `withinMs`. Resolves to false if
   * the client abandons it first.
   */
  async wait(asker: object, rivals: Omit<Waiting, 'release'>, withinMs: number): Promise<boolean> {
    let isOvertaken = false;
    const over = new AbortController();
    this.#waiting.set(asker, {
      ...rivals,
      goOn: (found) => {
        isOvertaken = found;
        over.abort();
      },
    });
    await this.#clock.sleep(withinMs, { signal: over.signal }).catch(() => undefined);
    this.#waiting.delete(asker);
    return isOvertaken;
  }

  /** Releases an abandoned request, so that the application's own retry is not mistaken for a competing request. */
  givenUp(asker: object): void {
    this.#waiting.get(asker)?.goOn(false);
    this.#waiting.delete(asker);
  }

  /** Called after the store has served a read of these keys. */
  read(keys: readonly KeyRange[], connection: object): void {
    for (const { keys: own, readersBesides = connection, goOn } of this.#waiting.values()) {
      if (readersBesides !== connection && haveCommonKeys(own, keys)) goOn(true);
    }
  }

  /** Called after the store has changed these keys. */
  written(keys: readonly KeyRange[]): void {
    for (const waiting of this.#waiting.values()) {
      if (haveCommonKeys(waiting.keys, keys)) waiting.goOn(true);
    }
  }
}
