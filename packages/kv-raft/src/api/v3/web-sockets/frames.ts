// Reads and writes WebSocket frames on the server side (RFC 6455, section 5). Invalid frames are
// rejected with the same errors as in etcd's WebSocket library.

/** A decoded frame. Messages can be large, so they are delivered in chunks as the bytes arrive. */
export type Frame =
  | { readonly kind: 'message'; readonly chunk: Buffer; readonly isLast: boolean }
  | { readonly kind: 'ping' | 'pong' | 'close'; readonly payload: Buffer };

export class FrameError extends Error {}

const opcodes = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 };
const controlKinds = new Map([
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

type FrameHeader = {
  readonly opcode: number;
  readonly isFinal: boolean;
  readonly payloadBytes: number;
  readonly mask: Buffer;
  readonly headerBytes: number;
};

export class FrameReader {
  /** An incomplete header or control frame, kept until the rest arrives. */
  #buffered: Buffer = noBytes;
  #currentFrame: FrameHeader | undefined;
  /** The number of payload bytes of `#currentFrame` that have been received. */
  #payloadOffset = 0;
  #isInMessage = false;

  /**
   * Parses `bytes`, unmasking them in place, and yields the frames. On an invalid frame, throws
   * `FrameError` after yielding the earlier ones.
   */
  *read(bytes: Buffer): Generator<Frame> {
    let rest = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes]);
    this.#buffered = noBytes;
    for (;;) {
      if (this.#currentFrame === undefined) {
        const header = this.#readHeader(rest);
        const controlKind = header && controlKinds.get(header.opcode);
        if (
          header === undefined ||
          (controlKind && rest.length < header.headerBytes + header.payloadBytes)
        ) {
          this.#buffered = rest;
          return;
        }
        rest = rest.subarray(header.headerBytes);
        if (controlKind !== undefined) {
          yield {
            kind: controlKind,
            payload: unmask(rest.subarray(0, header.payloadBytes), header.mask, 0),
          };
          rest = rest.subarray(header.payloadBytes);
          continue;
        }
        this.#currentFrame = header;
        this.#payloadOffset = 0;
      }
      const { payloadBytes, mask, isFinal } = this.#currentFrame;
      if (rest.length === 0 && payloadBytes > this.#payloadOffset) return;
      const chunk = unmask(
        rest.subarray(0, payloadBytes - this.#payloadOffset),
        mask,
        this.#payloadOffset,
      );
      rest = rest.subarray(chunk.length);
      this.#payloadOffset += chunk.length;
      const isComplete = this.#payloadOffset === payloadBytes;
      if (isComplete) this.#currentFrame = undefined;
      yield { kind: 'message', chunk, isLast: isComplete && isFinal };
    }
  }

  /** Parses a frame header. Returns undefined if it is incomplete. */
  #readHeader(bytes: Buffer): FrameHeader | undefined {
    const [first, second] = bytes;
    if (first === undefined || second === undefined) return undefined;
    this.#validateHeader(first, second);
    const shortLength = second & ~maskBit;
    const extendedLengthBytes = shortLength === 127 ? 8 : shortLength === 126 ? 2 : 0;
    const length = 2 + extendedLengthBytes + maskBytes;
    if (bytes.length < length) return undefined;
    const opcode = first & 0xf;
    const isFinal = (first & finalBit) !== 0;
    if (!controlKinds.has(opcode)) this.#isInMessage = !isFinal;
    const extendedLength =
      extendedLengthBytes === 8
        ? Number(bytes.readBigUInt64BE(2))
        : bytes.readUIntBE(2, extendedLengthBytes || 1);
    return {
      opcode,
      isFinal,
      payloadBytes: extendedLengthBytes === 0 ? shortLength : extendedLength,
      mask: Buffer.from(bytes.subarray(length - maskBytes, length)),
      headerBytes: length,
    };
  }

  #validateHeader(first: number, second: number): void {
    const opcode = first & 0xf;
    const reserved = first & reservedBits;
    if (reserved !== 0) throw new FrameError(`unexpected reserved bits 0x${reserved.toString(16)}`);
    if (controlKinds.has(opcode)) {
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
function unmask(bytes: Buffer, mask: Buffer, payloadOffset: number): Buffer {
  for (let i = 0; i < bytes.length; i += 1) {
    bytes[i] = (bytes[i] as number) ^ (mask[(payloadOffset + i) % maskBytes] as number);
  }
  return bytes;
}

/** Encodes an unfragmented frame. */
export function encodeFrame(kind: 'text' | 'close' | 'pong', payload: Buffer): Buffer {
  const { length } = payload;
  const extendedLengthBytes = length < 126 ? 0 : length < 2 ** 16 ? 2 : 8;
  const header = Buffer.alloc(2 + extendedLengthBytes);
  header[0] = finalBit | opcodes[kind];
  header[1] = extendedLengthBytes === 0 ? length : extendedLengthBytes === 2 ? 126 : 127;
  if (extendedLengthBytes === 2) header.writeUInt16BE(length, 2);
  if (extendedLengthBytes === 8) header.writeBigUInt64BE(BigInt(length), 2);
  return Buffer.concat([header, payload]);
}
