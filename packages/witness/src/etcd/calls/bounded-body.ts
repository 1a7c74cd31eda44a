// Buffers messages for inspection, up to a size limit. Larger messages are forwarded uninspected,
// since the server enforces its own limits.

/** etcd accepts requests of 1.5 MiB by default, and recommends at most 10 MiB. */
export const inspectedBytesMax = 64 * 1024 * 1024;

export class BoundedBody {
  #pieces: Buffer[] = [];
  #bytes = 0;

  push(piece: Buffer): void {
    this.#bytes += piece.length;
    if (this.#bytes <= inspectedBytesMax) this.#pieces.push(piece);
    else this.#pieces = [];
  }

  /** Returns the buffered message, or undefined if it exceeded the limit. The next chunk starts a new message. */
  take(): string | undefined {
    const text =
      this.#bytes > inspectedBytesMax ? undefined : Buffer.concat(this.#pieces).toString();
    this.#pieces = [];
    this.#bytes = 0;
    return text;
  }
}

/**
 * Feeds chunks to a message parser until one message exceeds the limit. The rest of the stream is
 * not inspected.
 */
export class BoundedStream<Message> {
  #parse: ((piece: Buffer) => readonly Message[]) | undefined;
  /** Bytes received since the last complete message. */
  #bytes = 0;

  constructor(parse: (piece: Buffer) => readonly Message[]) {
    this.#parse = parse;
  }

  read(piece: Buffer): readonly Message[] {
    this.#bytes += piece.length;
    // Dropping the parser also frees its buffered data.
    if (this.#bytes > inspectedBytesMax) this.#parse = undefined;
    const messages = this.#parse?.(piece) ?? [];
    if (messages.length > 0) this.#bytes = 0;
    return messages;
  }
}
