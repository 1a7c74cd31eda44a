// Runs asynchronous tasks one at a time, in the order in which they were queued.

export class SerialQueue {
  #idle: Promise<unknown> = Promise.resolve();

  /**
   * Runs `task` after the earlier tasks have succeeded or failed, and never synchronously. Only the
   * returned promise reports a failure, and ignoring it causes no unhandled rejection. A handler that is
   * attached directly to the returned promise runs before the next task starts.
   */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#idle.then(task);
    this.#idle = result.catch(() => undefined);
    return result;
  }

  /** Resolves when the tasks that have been queued so far have finished. It never rejects. */
  idle(): Promise<unknown> {
    return this.#idle;
  }
}

/** Keeps a `SerialQueue` for each key, so that tasks with different keys run concurrently. */
export class KeyedSerialQueue {
  readonly #queues = new Map<string, SerialQueue>();

  run<T>(key: string, task: () => Promise<T>): Promise<T> {
    return this.#queues.getOrInsertComputed(key, () => new SerialQueue()).run(task);
  }
}
