// Limits how many runs of a query overlap, so that callers cannot pile up work on a busy machine.

/**
 * Runs a query at most `runsMax` times concurrently. Callers beyond that limit wait, and share the next run.
 * They never join a run that has already started, so a result is never older than the call.
 */
export class SharedQuery<T> {
  readonly #query: () => Promise<T>;
  #freeSlots: number;
  #nextResult: Promise<T> | undefined;
  #startNext: (() => void) | undefined;

  constructor(query: () => Promise<T>, runsMax = 1) {
    this.#query = query;
    this.#freeSlots = runsMax;
  }

  run(): Promise<T> {
    if (this.#freeSlots > 0) return this.#start();
    return (this.#nextResult ??= new Promise((resolve) => {
      this.#startNext = () => {
        this.#nextResult = this.#startNext = undefined;
        resolve(this.#start());
      };
    }));
  }

  async #start(): Promise<T> {
    this.#freeSlots -= 1;
    try {
      return await this.#query();
    } finally {
      this.#freeSlots += 1;
      this.#startNext?.();
    }
  }
}
