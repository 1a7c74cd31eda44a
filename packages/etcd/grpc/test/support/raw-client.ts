// A raw HTTP/2 client that sends exactly the frames a test specifies, and records the frames it
// receives.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { clientPreface } from '../../src/framing/frame-reader.js';
import { frameFlag, buildFrame, frameType } from '../../src/framing/frames.js';
import { HpackDecoder } from '../../src/hpack/decoder.js';
import { encodeFields } from '../../src/hpack/encoder.js';

export type Frame = {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly payload: Buffer;
};

const typeNames = Object.fromEntries(Object.entries(frameType).map(([name, id]) => [id, name]));
const noBytes = Buffer.alloc(0);

export class RawClient implements Disposable {
  readonly frames: Frame[] = [];
  readonly socket: Socket;
  readonly #decoder = new HpackDecoder({ tableBytesMax: 4_096, listBytesMax: 100_000 });
  #buffer: Buffer = noBytes;
  #pingCount = 0;
  #waiters: (() => void)[] = [];

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
      while (this.#buffer.length >= 9 && this.#buffer.length >= 9 + this.#buffer.readUIntBE(0, 3)) {
        const end = 9 + this.#buffer.readUIntBE(0, 3);
        const [type = 0, flags = 0] = this.#buffer.subarray(3, 5);
        const id = this.#buffer.readUInt32BE(5);
        this.frames.push({ type, flags, id, payload: this.#buffer.subarray(9, end) });
        this.#buffer = this.#buffer.subarray(end);
      }
      this.#wakeWaiters();
    });
    socket.on('close', () => this.#wakeWaiters());
  }

  /** Connects, and sends the preface and a SETTINGS frame, which is empty by default. */
  static async open(port: number, settings: Uint8Array = noBytes): Promise<RawClient> {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    const client = new RawClient(socket);
    client.send(clientPreface, buildFrame(frameType.settings, 0, 0, settings));
    return client;
  }

  send(...frames: readonly Uint8Array[]): void {
    this.socket.write(Buffer.concat(frames));
  }

  /** Waits for the next matching frame. Removes it and all earlier frames from `frames`. */
  async next(type: keyof typeof frameType, id?: number): Promise<Frame> {
    for (;;) {
      const index = this.frames.findIndex(
        (frame) => frame.type === frameType[type] && (id === undefined || frame.id === id),
      );
      const [match] = index < 0 ? [] : this.frames.splice(0, index + 1).slice(-1);
      if (match !== undefined) return match;
      await this.#waitForChange();
    }
  }

  /** Uses a PING to wait until the server has processed everything sent so far. */
  async roundTrip(): Promise<void> {
    const payload = Buffer.from(`ping ${String((this.#pingCount += 1)).padStart(3, '0')}`);
    this.send(buildFrame(frameType.ping, 0, 0, payload));
    for (;;) {
      const index = this.frames.findIndex((frame) => frame.payload.equals(payload));
      if (index >= 0) {
        this.frames.splice(index, 1);
        return;
      }
      await this.#waitForChange();
    }
  }

  async waitForClose(): Promise<void> {
    if (!this.socket.closed) await once(this.socket, 'close');
  }

  /** Returns the received frames as `type id` strings. */
  describeFrames(): readonly string[] {
    return this.frames.map(({ type, id }) => `${typeNames[type] ?? type} ${id}`);
  }

  decodeFields(frame: Frame): Record<string, string> {
    const fields = this.#decoder.decode(frame.payload, 0, frame.payload.length);
    return Object.fromEntries(fields.map(({ name, value }) => [name, value]));
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }

  async #waitForChange(): Promise<void> {
    if (this.socket.closed)
      throw new Error(`connection closed; received: ${this.describeFrames().join(', ')}`);
    await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  #wakeWaiters(): void {
    for (const resolve of this.#waiters.splice(0)) resolve();
  }
}

/** Builds the HEADERS frame of a call, with `flags` in addition to END_HEADERS. */
export function headersFrame(
  id: number,
  path: string,
  headers: Record<string, string> = {},
  flags = 0,
): Buffer {
  const block = encodeFields([
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', path],
    ['content-type', 'application/grpc'],
    ...Object.entries(headers),
  ]);
  return buildFrame(frameType.headers, frameFlag.endHeaders | flags, id, block);
}

export function dataFrame(id: number, payload: Uint8Array, isLast = false): Buffer {
  return buildFrame(frameType.data, isLast ? frameFlag.endStream : 0, id, payload);
}

export function numericFrame(type: keyof typeof frameType, id: number, value: number): Buffer {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(value);
  return buildFrame(frameType[type], 0, id, payload);
}

export function parseErrorPayload(frame: Frame): { code: number; text: string } {
  const offset = frame.type === frameType.goAway ? 4 : 0;
  return {
    code: frame.payload.readUInt32BE(offset),
    text: frame.payload.toString('utf8', offset + 4),
  };
}
