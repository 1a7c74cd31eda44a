// Reads an exact number of bytes at a time from a sequence of chunks of any size.
export class ChunkSource {
  readonly #chunks: Iterator<Uint8Array>;
  #current: Uint8Array = new Uint8Array(0);

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
  }

  /** Returns exactly `count` bytes, or undefined if fewer remain. */
  take(count: number): Uint8Array | undefined {
    const parts: Uint8Array[] = [];
    let remaining = count;
    while (remaining > this.#current.length) {
      remaining -= this.#current.length;
      parts.push(this.#current);
      const next = this.#chunks.next();
      if (next.done === true) return undefined;
      this.#current = next.value;
    }
    const last = this.#current.subarray(0, remaining);
    this.#current = this.#current.subarray(remaining);
    if (parts.length === 0) return last;
    parts.push(last);
    const result = new Uint8Array(count);
    let offset = 0;
    for (const part of parts) {
      result.set(part, offset);
      offset += part.length;
    }
    return result;
  }
}
