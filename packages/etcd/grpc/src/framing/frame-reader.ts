// Splits socket data into HTTP/2 frames, regardless of packet boundaries.
import { ConnectionError, frameBytesMax, frameHeadBytes, http2Error } from './frames.js';

/** Receives one frame, whose payload is `bytes` from `start` to `end`. */
type FrameHandler = (
  type: number,
  flags: number,
  id: number,
  bytes: Buffer,
  start: number,
  end: number,
) => void;

export const clientPreface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export class FrameReader {
  /** Whether the client's preface has arrived. */
  isOpen = false;
  readonly #onOpen: () => void;
  readonly #handle: FrameHandler;
  #partial: Buffer | undefined;

  constructor(onOpen: () => void, handle: FrameHandler) {
    this.#onOpen = onOpen;
    this.#handle = handle;
  }

  /** Passes each complete frame to the handler, and buffers the rest for the next call. */
  read(chunk: Buffer): void {
    const bytes = this.#partial === undefined ? chunk : Buffer.concat([this.#partial, chunk]);
    this.#partial = undefined;
    let offset = 0;
    if (!this.isOpen) {
      const length = Math.min(bytes.length, clientPreface.length);
      if (bytes.compare(clientPreface, 0, length, 0, length) !== 0) {
        throw new ConnectionError(http2Error.protocol, 'missing HTTP/2 connection preface');
      }
      if (length === clientPreface.length) {
        this.isOpen = true;
        this.#onOpen();
        offset = length;
      }
    }
    if (this.isOpen) offset = readFrames(bytes, offset, this.#handle);
    if (offset < bytes.length) this.#partial = bytes.subarray(offset);
  }
}

/** Handles all complete frames, and returns the offset of the first incomplete one. */
function readFrames(bytes: Buffer, startOffset: number, handle: FrameHandler): number {
  let offset = startOffset;
  while (offset + frameHeadBytes <= bytes.length) {
    const length =
      ((bytes[offset] ?? 0) << 16) | ((bytes[offset + 1] ?? 0) << 8) | (bytes[offset + 2] ?? 0);
    if (length > frameBytesMax) {
      throw new ConnectionError(http2Error.frameSize, `a frame of ${length} bytes`);
    }
    const start = offset + frameHeadBytes;
    if (start + length > bytes.length) break;
    const id =
      (((bytes[offset + 5] ?? 0) & 0x7f) << 24) |
      ((bytes[offset + 6] ?? 0) << 16) |
      ((bytes[offset + 7] ?? 0) << 8) |
      (bytes[offset + 8] ?? 0);
    handle(bytes[offset + 3] ?? 0, bytes[offset + 4] ?? 0, id, bytes, start, start + length);
    offset = start + length;
  }
  return offset;
}
