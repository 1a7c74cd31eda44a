// The length-prefixed framing of gRPC messages, for clients and proxies.
import { gunzipSync } from 'node:zlib';

const prefixBytes = 5;

type Decompress = (message: Buffer) => Buffer | undefined;

/** Splits data into messages, regardless of frame boundaries. */
export class MessageSplitter {
  readonly #decompress: Decompress;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;

  /** `decompress` decodes a compressed message. If it returns undefined, the message is skipped. */
  constructor(decompress: Decompress = (message) => gunzipSync(message)) {
    this.#decompress = decompress;
  }

  /** Returns the messages that end in this chunk. */
  read(chunk: Buffer): readonly Buffer[] {
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    const messages: Buffer[] = [];
    while (this.#bufferedBytes >= prefixBytes) {
      const first = this.#firstChunk(prefixBytes);
      const end = prefixBytes + first.readUInt32BE(1);
      if (this.#bufferedBytes < end) break;
      const bytes = this.#firstChunk(end);
      const message = bytes.subarray(prefixBytes, end);
      const decoded = bytes[0] === 0 ? message : this.#decompress(message);
      if (decoded !== undefined) messages.push(decoded);
      this.#bufferedBytes -= end;
      this.#chunks = this.#bufferedBytes === 0 ? [] : [bytes.subarray(end)];
    }
    return messages;
  }

  /** Returns the first buffered chunk, after merging all chunks if it is shorter than `length`. */
  #firstChunk(length: number): Buffer {
    let [first = Buffer.alloc(0)] = this.#chunks;
    if (first.length < length) {
      first = Buffer.concat(this.#chunks);
      this.#chunks = [first];
    }
    return first;
  }
}

/** Adds the 5-byte gRPC prefix to a message. */
export function frameMessage(message: Uint8Array): Buffer {
  const bytes = Buffer.alloc(prefixBytes + message.length);
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, prefixBytes);
  return bytes;
}
