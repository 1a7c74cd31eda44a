// Holds a request back until another one has written or read one of its keys, as when somebody else is quicker.
import type { Clock } from '@corral/kit';
import { haveCommonKeys } from '../names/key-ranges.js';
import type { KeyRange } from '../names/key-ranges.js';

type Waiting = {
  readonly keys: readonly KeyRange[];
  /** Its own connection, where reads over other ones overtake it. */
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

  /** Whether another request overtakes it in time. False, too, when `request` gives up before. */
  async wait(asker: object, rivals: Omit<Waiting, 'goOn'>, withinMs: number): Promise<boolean> {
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

  /** What follows is the program's next attempt, and nobody else's. */
  givenUp(asker: object): void {
    this.#waiting.get(asker)?.goOn(false);
    this.#waiting.delete(asker);
  }

  /** The store has served a read of these keys. */
  read(keys: readonly KeyRange[], connection: object): void {
    for (const { keys: own, readersBesides = connection, goOn } of this.#waiting.values()) {
      if (readersBesides !== connection && haveCommonKeys(own, keys)) goOn(true);
    }
  }

  /** The store has changed these keys. */
  written(keys: readonly KeyRange[]): void {
    for (const waiting of this.#waiting.values()) {
      if (haveCommonKeys(waiting.keys, keys)) waiting.goOn(true);
    }
  }
}
