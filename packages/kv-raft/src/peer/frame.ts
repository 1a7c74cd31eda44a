// Framing on a peer connection: u32 length · u32 CRC-32 · u8 type · payload. The length and the CRC
// cover the type and the payload. An oversized or corrupt frame closes the connection, because the
// next frame cannot be located.
import { crc32 } from 'node:zlib';
import { CodedError } from '@corral/kit';
import { extendCrc } from '../disk/checksum.js';

export class FrameError extends CodedError<'E_PEER_FRAME'> {}

export const frameHeaderBytes = 9;
/** The maximum frame size. It fits an append message with the largest client request, plus headroom. */
const frameBytesMax = 64 * 1024 * 1024;

/**
 * The first bytes of a peer connection. They distinguish it from HTTP, since no HTTP method starts
 * with a zero byte.
 */
export const magic = Buffer.from([0x00, 0x43, 0x52, 0x4c]);

/** Builds the header of a frame whose payload is `parts`. The parts follow it on the wire unchanged. */
export function encodeFrameHeader(type: number, parts: readonly Uint8Array[]): Buffer {
  const header = Buffer.allocUnsafe(frameHeaderBytes);
  header.writeUInt8(type, 8);
  let length = 1;
  let crc = crc32(header.subarray(8, 9));
  for (const part of parts) {
    length += part.length;
    crc = extendCrc(crc, part);
  }
  header.writeUInt32BE(length, 0);
  header.writeUInt32BE(crc, 4);
  return header;
}

export class FrameReader {
  readonly #onFrame: (type: number, payload: Buffer) => void;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  #neededBytes = frameHeaderBytes;

  constructor(onFrame: (type: number, payload: Buffer) => void) {
    this.#onFrame = onFrame;
  }

  /** Whether a frame's header has arrived, but not all of its payload. */
  get hasPartialFrame(): boolean {
    return this.#neededBytes > frameHeaderBytes;
  }

  /** Adds received bytes, and calls `onFrame` for each complete frame. Throws `FrameError` on an invalid one. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes < this.#neededBytes) return;
    let buffer =
      this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks, this.#bufferedBytes);
    this.#neededBytes = frameHeaderBytes;
    while (buffer.length >= this.#neededBytes) {
      const length = buffer.readUInt32BE(0);
      if (length < 1 || length > frameBytesMax) {
        throw new FrameError('E_PEER_FRAME', `a frame of ${length} bytes is not allowed`);
      }
      const end = frameHeaderBytes - 1 + length;
      if (buffer.length < end) {
        this.#neededBytes = end;
        break;
      }
      const body = buffer.subarray(frameHeaderBytes - 1, end);
      if (crc32(body) !== buffer.readUInt32BE(4)) {
        throw new FrameError('E_PEER_FRAME', 'a frame is damaged: its checksum does not match');
      }
      buffer = buffer.subarray(end);
      this.#neededBytes = frameHeaderBytes;
      this.#onFrame(body[0] ?? 0, body.subarray(1));
    }
    this.#chunks = buffer.length === 0 ? [] : [buffer];
    this.#bufferedBytes = buffer.length;
  }
}
