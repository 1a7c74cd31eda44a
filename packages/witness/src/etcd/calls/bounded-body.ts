// Collects a message in order to inspect it. A larger one is only forwarded: the server has its own limits.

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

  /** Undefined above the limit. The next piece starts a new message. */
  take(): string | undefined {
    const text =
      this.#bytes > inspectedBytesMax ? undefined : Buffer.concat(this.#pieces).toString();
    this.#pieces = [];
    this.#bytes = 0;
    return text;
  }
}

/** Feeds a parser of a stream of messages, until one of them exceeds the limit. The rest is not inspected. */
export class BoundedStream<Message> {
  #parse: ((piece: Buffer) => readonly Message[]) | undefined;
  /** Since the last complete message. */
  #bytes = 0;

  constructor(parse: (piece: Buffer) => readonly Message[]) {
    this.#parse = parse;
  }

  read(piece: Buffer): readonly Message[] {
    this.#bytes += piece.length;
    // This also frees what the parser has buffered.
    if (this.#bytes > inspectedBytesMax) this.#parse = undefined;
    const messages = this.#parse?.(piece) ?? [];
    if (messages.length > 0) this.#bytes = 0;
    return messages;
  }
}
