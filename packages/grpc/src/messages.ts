// The length-prefixed framing of gRPC messages, for clients and proxies.
import { gunzipSync } from 'node:zlib';

const prefixBytes = 5;

type Unpack = (message: Buffer) => Buffer | undefined;

/** Splits data into messages, regardless of frame boundaries. */
export class Messages {
  readonly #unpack: Unpack;
  #held: Buffer[] = [];
  #heldBytes = 0;

  /** `decompress` decodes a compressed message. If it returns undefined, the message is skipped. */
  constructor(unpack: Unpack = (message) => gunzipSync(message)) {
    this.#unpack = unpack;
  }

  /** Returns the messages that end in this chunk. */
  read(piece: Buffer): readonly Buffer[] {
    this.#held.push(piece);
    this.#heldBytes += piece.length;
    const messages: Buffer[] = [];
    while (this.#heldBytes >= prefixBytes) {
      const first = this.#first(prefixBytes);
      const end = prefixBytes + first.readUInt32BE(1);
      if (this.#heldBytes < end) break;
      const bytes = this.#first(end);
      const message = bytes.subarray(prefixBytes, end);
      const whole = bytes[0] === 0 ? message : this.#unpack(message);
      if (whole !== undefined) messages.push(whole);
      this.#heldBytes -= end;
      this.#held = this.#heldBytes === 0 ? [] : [bytes.subarray(end)];
    }
    return messages;
  }

  /** Returns the first buffered chunk, after merging all chunks if it is shorter than `length`. */
  #first(length: number): Buffer {
    let [first = Buffer.alloc(0)] = this.#held;
    if (first.length < length) {
      first = Buffer.concat(this.#held);
      this.#held = [first];
    }
    return first;
  }
}

/** Adds the 5-byte gRPC prefix to a message. */
export function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.alloc(prefixBytes + message.length);
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, prefixBytes);
  return bytes;
}
