// Messages of gRPC as a stream carries them, for clients and for those between a client and its server.
import { gunzipSync } from 'node:zlib';

const prefixBytes = 5;

type Unpack = (message: Buffer) => Buffer | undefined;

/** Cuts data into messages, wherever frames have cut it. */
export class Messages {
  readonly #unpack: Unpack;
  #held: Buffer[] = [];
  #heldBytes = 0;

  /** `decompress` reads a compressed message; one for which it gives undefined is left out. */
  constructor(unpack: Unpack = (message) => gunzipSync(message)) {
    this.#unpack = unpack;
  }

  /** The messages that end in this piece. */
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

  /** The first piece, with at least so many bytes. */
  #first(length: number): Buffer {
    let [first = Buffer.alloc(0)] = this.#held;
    if (first.length < length) {
      first = Buffer.concat(this.#held);
      this.#held = [first];
    }
    return first;
  }
}

/** One message as a stream carries it. */
export function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.alloc(prefixBytes + message.length);
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, prefixBytes);
  return bytes;
}
