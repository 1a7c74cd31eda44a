// Reads exact byte counts from chunks of any size, because a snapshot may be split at any position.
export class ChunkSource {
  readonly #chunks: Iterator<Uint8Array>;
  #current: Uint8Array = new Uint8Array(0);

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
  }

  /** Returns exactly `count` bytes, or undefined if fewer remain. */
  take(count: number): Uint8Array | undefined {
    const parts: Uint8Array[] = [];
    let missing = count;
    while (missing > this.#current.length) {
      missing -= this.#current.length;
      parts.push(this.#current);
      const next = this.#chunks.next();
      if (next.done === true) return undefined;
      this.#current = next.value;
    }
    const last = this.#current.subarray(0, missing);
    this.#current = this.#current.subarray(missing);
    if (parts.length === 0) return last;
    parts.push(last);
    const whole = new Uint8Array(count);
    let at = 0;
    for (const part of parts) {
      whole.set(part, at);
      at += part.length;
    }
    return whole;
  }
}
