// Buffers messages for inspection, up to a size limit. Larger messages are forwarded uninspected,
// since the server enforces its own limits.

/**
 * The size of the largest message that the proxy inspects. For comparison, etcd accepts requests of 1.5 MiB by
 * default, and recommends at most 10 MiB.
 */
export const inspectedBytesMax = 64 * 1024 * 1024;

export class BoundedBody {
  #chunks: Buffer[] = [];
  #byteCount = 0;

  push(chunk: Buffer): void {
    this.#byteCount += chunk.length;
    if (this.#byteCount <= inspectedBytesMax) this.#chunks.push(chunk);
    else this.#chunks = [];
  }

  /**
   * Returns the buffered message and empties the buffer, so that the next chunk starts a new message. Returns
   * undefined if the message exceeded the size limit.
   */
  take(): string | undefined {
    const text =
      this.#byteCount > inspectedBytesMax ? undefined : Buffer.concat(this.#chunks).toString();
    this.#chunks = [];
    this.#byteCount = 0;
    return text;
  }
}

/**
 * Feeds chunks to a message parser until one message exceeds the limit. The rest of the stream is
 * not inspected.
 */
export class BoundedStream<Message> {
  #parse: ((chunk: Buffer) => readonly Message[]) | undefined;
  /** Bytes received since the last complete message. */
  #byteCount = 0;

  constructor(parse: (chunk: Buffer) => readonly Message[]) {
    this.#parse = parse;
  }

  get hasExceededLimit(): boolean {
    return this.#parse === undefined;
  }

  read(chunk: Buffer): readonly Message[] {
    this.#byteCount += chunk.length;
    // Stop parsing once the size limit is exceeded. Dropping the parser also frees its buffered data.
    if (this.#byteCount > inspectedBytesMax) this.#parse = undefined;
    const messages = this.#parse?.(chunk) ?? [];
    if (messages.length > 0) this.#byteCount = 0;
    return messages;
  }
}
