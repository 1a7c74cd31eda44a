// Reads and writes WebSocket frames on the server side (RFC 6455, section 5). Invalid frames are
// rejected with the same errors as in etcd's WebSocket library.

/** A decoded frame. Messages can be large, so they are delivered in chunks as the bytes arrive. */
export type Frame =
  | { readonly kind: 'message'; readonly part: Buffer; readonly isLast: boolean }
  | { readonly kind: 'ping' | 'pong' | 'close'; readonly payload: Buffer };

/** The client violated the WebSocket protocol. */
export class FrameError extends Error {}

const opcodes = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 };
const controls = new Map([
  [opcodes.close, 'close'],
  [opcodes.ping, 'ping'],
  [opcodes.pong, 'pong'],
] as const);
const finalBit = 0x80;
const reservedBits = 0x70;
const maskBit = 0x80;
const maskBytes = 4;
const controlBytesMax = 125;
const noBytes = Buffer.alloc(0);

type Head = {
  readonly opcode: number;
  readonly isFinal: boolean;
  readonly bytes: number;
  readonly mask: Buffer;
  readonly length: number;
};

export class FrameReader {
  /** An incomplete header or control frame, kept until the rest arrives. */
  #begun: Buffer = noBytes;
  /** The data frame whose payload is being received. `#payloadOffset` counts the bytes so far. */
  #open: Head | undefined;
  #taken = 0;
  #isInMessage = false;

  /** Yields the frames in `bytes`, which is unmasked in place. Throws `FrameError` after the last valid frame. */
  *read(bytes: Buffer): Generator<Frame> {
    let rest = this.#begun.length === 0 ? bytes : Buffer.concat([this.#begun, bytes]);
    this.#begun = noBytes;
    for (;;) {
      if (this.#open === undefined) {
        const head = this.#readHead(rest);
        const control = head && controls.get(head.opcode);
        if (head === undefined || (control && rest.length < head.length + head.bytes)) {
          this.#begun = rest;
          return;
        }
        rest = rest.subarray(head.length);
        if (control !== undefined) {
          yield { kind: control, payload: unmask(rest.subarray(0, head.bytes), head.mask, 0) };
          rest = rest.subarray(head.bytes);
          continue;
        }
        this.#open = head;
        this.#taken = 0;
      }
      const { bytes: all, mask, isFinal } = this.#open;
      if (rest.length === 0 && all > this.#taken) return;
      const part = unmask(rest.subarray(0, all - this.#taken), mask, this.#taken);
      rest = rest.subarray(part.length);
      this.#taken += part.length;
      const isWhole = this.#taken === all;
      if (isWhole) this.#open = undefined;
      yield { kind: 'message', part, isLast: isWhole && isFinal };
    }
  }

  /** Returns undefined if the header is incomplete. */
  #readHead(bytes: Buffer): Head | undefined {
    const [first, second] = bytes;
    if (first === undefined || second === undefined) return undefined;
    this.#check(first, second);
    const short = second & ~maskBit;
    const wide = short === 127 ? 8 : short === 126 ? 2 : 0;
    const length = 2 + wide + maskBytes;
    if (bytes.length < length) return undefined;
    const opcode = first & 0xf;
    const isFinal = (first & finalBit) !== 0;
    if (!controls.has(opcode)) this.#isInMessage = !isFinal;
    const told = wide === 8 ? Number(bytes.readBigUInt64BE(2)) : bytes.readUIntBE(2, wide || 1);
    return {
      opcode,
      isFinal,
      bytes: wide === 0 ? short : told,
      mask: Buffer.from(bytes.subarray(length - maskBytes, length)),
      length,
    };
  }

  #check(first: number, second: number): void {
    const opcode = first & 0xf;
    const reserved = first & reservedBits;
    if (reserved !== 0) throw new FrameError(`unexpected reserved bits 0x${reserved.toString(16)}`);
    if (controls.has(opcode)) {
      if ((second & ~maskBit) > controlBytesMax) {
        throw new FrameError('control frame length > 125');
      }
      if ((first & finalBit) === 0) throw new FrameError('control frame not final');
    } else if (opcode === opcodes.text || opcode === opcodes.binary) {
      if (this.#isInMessage) throw new FrameError('message start before final message frame');
    } else if (opcode !== opcodes.continuation) {
      throw new FrameError(`unknown opcode ${opcode}`);
    } else if (!this.#isInMessage) {
      throw new FrameError('continuation after final message frame');
    }
    if ((second & maskBit) === 0) throw new FrameError('incorrect mask flag');
  }
}

/** Unmasks in place. `payloadOffset` is the position of `bytes` within the payload. */
function unmask(bytes: Buffer, mask: Buffer, at: number): Buffer {
  for (let i = 0; i < bytes.length; i += 1) {
    bytes[i] = (bytes[i] as number) ^ (mask[(at + i) % maskBytes] as number);
  }
  return bytes;
}

/** Encodes an unfragmented frame. */
export function writeFrame(kind: 'text' | 'close' | 'pong', payload: Buffer): Buffer {
  const { length } = payload;
  const wide = length < 126 ? 0 : length < 2 ** 16 ? 2 : 8;
  const head = Buffer.alloc(2 + wide);
  head[0] = finalBit | opcodes[kind];
  head[1] = wide === 0 ? length : wide === 2 ? 126 : 127;
  if (wide === 2) head.writeUInt16BE(length, 2);
  if (wide === 8) head.writeBigUInt64BE(BigInt(length), 2);
  return Buffer.concat([head, payload]);
}
