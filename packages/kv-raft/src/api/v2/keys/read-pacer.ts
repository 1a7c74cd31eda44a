// Spreads quorum reads over event-loop iterations. One ReadIndex round releases all of its reads at
// once, and rendering hundreds of listings without a pause would delay Raft heartbeats.

/** The approximate number of characters that are rendered before yielding to the event loop. */
const lengthPerIteration = 256 * 1024;

export class ReadPacer {
  readonly #defer: (run: () => void) => void;
  #renderedLength = 0;
  #pause: Promise<void> | undefined;

  /** `defer` runs a function after pending I/O has been processed. */
  constructor(defer: (run: () => void) => void = setImmediate) {
    this.#defer = defer;
  }

  /** Runs `read`, at once if possible. A result without a body is streamed, and takes a whole iteration. */
  run<T extends object>(read: () => T): T | Promise<T> {
    if (this.#pause !== undefined) return this.#runLater(read);
    const result = read();
    this.#renderedLength += 'body' in result ? String(result.body).length : lengthPerIteration;
    if (this.#renderedLength < lengthPerIteration) return result;
    this.#renderedLength = 0;
    this.#pause = new Promise((resolve) => {
      this.#defer(() => {
        this.#pause = undefined;
        resolve();
      });
    });
    return result;
  }

  async #runLater<T extends object>(read: () => T): Promise<T> {
    while (this.#pause !== undefined) await this.#pause;
    return this.run(read);
  }
}
