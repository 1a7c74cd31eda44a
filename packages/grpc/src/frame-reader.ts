// Splits socket data into HTTP/2 frames, regardless of packet boundaries.
import { ConnectionError, frameBytesMax, frameHeadBytes, http2Error } from './frames.js';

/** Receives one frame, whose payload is `bytes` from `start` to `end`. */
export type FrameHandler = (
  type: number,
  flags: number,
  id: number,
  bytes: Buffer,
  begin: number,
  end: number,
) => void;

/** The connection preface that every client sends first. */
export const clientPreface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export class FrameReader {
  /** Whether the client's preface has arrived. */
  isOpen = false;
  readonly #onOpen: () => void;
  readonly #handle: FrameHandler;
  #rest: Buffer | undefined;

  constructor(onOpen: () => void, handle: FrameHandler) {
    this.#onOpen = onOpen;
    this.#handle = handle;
  }

  /** Passes each complete frame to the handler, and buffers the rest for the next call. */
  read(chunk: Buffer): void {
    const bytes = this.#rest === undefined ? chunk : Buffer.concat([this.#rest, chunk]);
    this.#rest = undefined;
    let at = 0;
    if (!this.isOpen) {
      const length = Math.min(bytes.length, clientPreface.length);
      if (bytes.compare(clientPreface, 0, length, 0, length) !== 0) {
        throw new ConnectionError(http2Error.protocol, 'missing HTTP/2 connection preface');
      }
      if (length === clientPreface.length) {
        this.isOpen = true;
        this.#onOpen();
        at = length;
      }
    }
    if (this.isOpen) at = readFrames(bytes, at, this.#handle);
    if (at < bytes.length) this.#rest = bytes.subarray(at);
  }
}

/** Handles all complete frames, and returns the offset of the first incomplete one. */
function readFrames(bytes: Buffer, from: number, handle: FrameHandler): number {
  let at = from;
  while (at + frameHeadBytes <= bytes.length) {
    const length = ((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
    if (length > frameBytesMax) {
      throw new ConnectionError(http2Error.frameSize, `a frame of ${length} bytes`);
    }
    const begin = at + frameHeadBytes;
    if (begin + length > bytes.length) break;
    const id =
      (((bytes[at + 5] ?? 0) & 0x7f) << 24) |
      ((bytes[at + 6] ?? 0) << 16) |
      ((bytes[at + 7] ?? 0) << 8) |
      (bytes[at + 8] ?? 0);
    handle(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, id, bytes, begin, begin + length);
    at = begin + length;
  }
  return at;
}
