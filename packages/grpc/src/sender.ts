// Batches the frames of all of a connection's streams into as few writes as possible. Data that the
// peer or the network cannot accept yet is queued in its stream. Short messages go first and long
// ones are interleaved frame by frame, so a watch event never waits for a large response.
import type { Socket } from 'node:net';
import {
  frameBytesMax,
  frameFlag,
  frameHeadBytes,
  frameOf,
  frameType,
  windowAtStart,
  writeFrameHead,
  writeStreamId,
} from './frames.js';
import type { LongMessage } from './methods.js';
import type { Stream } from './stream.js';

/** Once a write is this large, further data is queued in the streams. */
const writeBytesMax = 64 * 1024;
/** The part of each write that is reserved for long messages. */
const longShare = frameBytesMax;
/** The smallest buffer that is allocated for a write. */
const writeBytesMin = 256;
/** The compressed flag and the length, with which every gRPC message starts. */
const prefixBytes = 5;
const tableBytesAtStart = 4_096;
const noBytes = Buffer.alloc(0);

/**
 * The buffer of a large write that the socket accepted immediately, kept for reuse. Allocating
 * buffers of this size makes the garbage collector scan the whole store, over and over during a
 * long range response.
 */
let spare = noBytes;

/**
 * Senders that flush at the end of this event-loop iteration. One task flushes them all, because an
 * event may go to thousands of connections.
 */
const planned: Sender[] = [];
/**
 * Senders that have more to write. They continue one at a time, each after pending input has been
 * handled. Otherwise a local client, which reads so fast that its socket is never full, would
 * starve all others.
 */
const unfinished: Sender[] = [];

export class Sender {
  /** The connection's send window: how many bytes the peer accepts across all streams. */
  window = windowAtStart;
  /** The number of frames sent on streams. */
  streamFrames = 0;
  readonly #socket: Socket;
  /** The data for the next write. Only the first `#length` bytes are in use. */
  #bytes = noBytes;
  #length = 0;
  /** The size of the last write, which the next one often resembles. */
  #usual = writeBytesMin;
  /** Whether the socket has yet to drain the last write. */
  #isFull = false;
  #isFlushing = false;
  #isPlanned = false;
  #isUnfinished = false;
  /** Whether to end the socket after the next write. */
  #isEnding = false;
  /** Whether the next header block must start by setting the HPACK table size to 0. */
  #dropsTable = false;
  #hasDroppedTable = false;
  /** Streams with data that is ready to send, in round-robin order. */
  readonly #short = new Set<Stream>();
  readonly #long = new Set<Stream>();
  /** Streams that were told to wait, and must be notified when they can send again. */
  readonly #paused = new Set<Stream>();

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('drain', () => {
      this.#isFull = false;
      this.flush();
    });
  }

  /** The bytes that have accumulated while the peer is not reading, excluding data queued in the streams. */
  get unreadBytes(): number {
    return this.#isFull ? this.#length : 0;
  }

  /** Sends a complete frame on stream `id`. */
  frame(frame: Uint8Array, id: number): void {
    if (this.#dropsTable && frame[3] === frameType.headers) {
      this.#dropsTable = false;
      this.frame(withoutTable(frame), id);
      return;
    }
    this.streamFrames += 1;
    const at = this.#reserve(frame.length);
    this.#bytes.set(frame, at);
    writeStreamId(this.#bytes, at, id);
  }

  /** Sends a frame unchanged. */
  control(frame: Uint8Array): void {
    const at = this.#reserve(frame.length);
    this.#bytes.set(frame, at);
  }

  /** Sends a complete unary response: `headers`, the message and `endFrame`. */
  answer(stream: Stream, head: Buffer, message: Uint8Array | LongMessage, last: Buffer): void {
    this.frame(head, stream.id);
    this.#send(stream, message);
    this.end(stream, last);
  }

  /**
   * Sends a gRPC message. If this returns false, the message is queued, and the stream is notified
   * when it can send the next one.
   */
  message(stream: Stream, message: Uint8Array | LongMessage): boolean {
    this.#send(stream, message);
    return this.#takesMore(stream);
  }

  /** Like `sendMessage`, but for raw bytes without a gRPC prefix. */
  data(stream: Stream, data: Uint8Array): boolean {
    stream.wait(data);
    this.resume(stream);
    return this.#takesMore(stream);
  }

  /** Ends a stream with `endFrame`, after its queued data. */
  end(stream: Stream, last: Uint8Array): void {
    if (stream.waitingBytes > 0) {
      stream.last = last;
      return;
    }
    if (this.#paused.size > 0) this.#paused.delete(stream);
    this.frame(last, stream.id);
    stream.sent();
  }

  /**
   * Applies the peer's limit on our HPACK table. If it is below the default, the next header block
   * must confirm the change. We never use the table, so setting its size to 0 once is enough.
   */
  followTableSize(bytesMax: number): void {
    if (bytesMax >= tableBytesAtStart || this.#hasDroppedTable) return;
    this.#hasDroppedTable = true;
    this.#dropsTable = true;
  }

  /** Ends the socket after all frames that are ready. */
  close(): void {
    this.#isEnding = true;
    this.plan();
  }

  /** Schedules a stream that has new data or a larger window. */
  resume(stream: Stream): void {
    if (stream.waitingBytes === 0 || stream.window <= 0) return;
    this.#line(stream);
    this.plan();
  }

  /** Drops a stream's queued data, and stops scheduling it. */
  forget(stream: Stream): void {
    stream.dropWaiting();
    this.#short.delete(stream);
    this.#long.delete(stream);
    this.#paused.delete(stream);
  }

  /**
   * Schedules a flush for the end of this event-loop iteration, so that everything that is ready by
   * then shares one write.
   */
  plan(): void {
    if (this.#isPlanned || this.#isFlushing) return;
    this.#isPlanned = true;
    // Going through a microtask and then `nextTick` lets already settled promises run first.
    if (planned.push(this) === 1) queueMicrotask(() => process.nextTick(flushPlanned));
  }

  /** Buffers all frames until the next `flush`, which the caller must make. */
  hold(): void {
    this.#isPlanned = true;
  }

  /** Writes as much as the socket accepts now. */
  flush(): void {
    this.#isPlanned = false;
    if (this.#isFull || this.#isFlushing) return;
    this.#isFlushing = true;
    this.#fill(this.#short, writeBytesMax - longShare);
    this.#fill(this.#long, writeBytesMax);
    this.#fill(this.#short, writeBytesMax);
    this.#wake();
    this.#isFlushing = false;
    const length = this.#length;
    if (length > 0) this.#write();
    // The socket's 'drain' event triggers the next flush.
    if (this.#needsDrain()) return;
    if (this.#isEnding) this.#socket.end();
    else if (length >= writeBytesMax || this.#hasReady()) this.#goOnLater();
  }

  /** Continues a backlogged sender. */
  goOn(): void {
    this.#isUnfinished = false;
    this.flush();
  }

  #goOnLater(): void {
    if (this.#isUnfinished) return;
    this.#isUnfinished = true;
    if (unfinished.push(this) === 1) setImmediate(goOnWithOne);
  }

  #needsDrain(): boolean {
    return this.#isFull;
  }

  /** Whether any stream has data that flow control allows to be sent. */
  #hasReady(): boolean {
    return this.window > 0 && this.#short.size + this.#long.size > 0;
  }

  #write(): void {
    const length = this.#length;
    const bytes = this.#bytes;
    this.#bytes = noBytes;
    this.#length = 0;
    this.#usual = Math.max(writeBytesMin, length);
    if (!this.#socket.writable) return;
    this.#isFull = !this.#socket.write(bytes.subarray(0, length));
    if (length >= writeBytesMax && this.#socket.writableLength === 0) spare = bytes;
  }

  #send(stream: Stream, message: Uint8Array | LongMessage): void {
    if (message instanceof Uint8Array && this.#takesNow(stream, prefixBytes + message.length)) {
      this.#message(stream, message);
    } else {
      this.#wait(stream, message);
    }
  }

  #message(stream: Stream, message: Uint8Array): void {
    const at = this.#reserveData(stream, prefixBytes + message.length);
    writePrefix(this.#bytes, at, message.length);
    this.#bytes.set(message, at + prefixBytes);
  }

  #wait(stream: Stream, message: Uint8Array | LongMessage): void {
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, message.length);
    stream.wait(prefix);
    if (message instanceof Uint8Array) stream.wait(message);
    else stream.waitFor(message);
    this.resume(stream);
  }

  #takesNow(stream: Stream, length: number): boolean {
    return (
      stream.waitingBytes === 0 &&
      length <= frameBytesMax &&
      length <= stream.window &&
      length <= this.window &&
      this.#length < writeBytesMax
    );
  }

  #takesMore(stream: Stream): boolean {
    if (stream.waitingBytes === 0 && !this.#isFull && this.#length < writeBytesMax) return true;
    this.#paused.add(stream);
    return false;
  }

  /** Takes frames from the streams in round-robin order until the write reaches `lengthMax` bytes. */
  #fill(streams: Set<Stream>, until: number): void {
    for (const stream of streams) {
      if (this.#length >= until || this.window <= 0) return;
      // A stream that is added to the set again goes to its end, and is visited again by this loop.
      streams.delete(stream);
      const room = Math.min(stream.waitingBytes, stream.window, this.window, frameBytesMax);
      const length = room <= 0 ? 0 : stream.make(room);
      if (length === 0) continue;
      const at = this.#reserveData(stream, length);
      stream.take(length, this.#bytes, at);
      if (stream.waitingBytes > 0) {
        if (stream.window > 0) this.#line(stream);
      } else if (stream.last !== undefined) {
        this.#paused.delete(stream);
        this.frame(stream.last, stream.id);
        stream.sent();
      }
    }
  }

  /** Appends a stream to the short or the long queue. */
  #line(stream: Stream): void {
    if (stream.waitingBytes <= frameBytesMax) {
      this.#long.delete(stream);
      this.#short.add(stream);
    } else {
      this.#short.delete(stream);
      this.#long.add(stream);
    }
  }

  #wake(): void {
    for (const stream of this.#paused) {
      if (this.#length >= writeBytesMax) return;
      if (stream.waitingBytes > 0) continue;
      this.#paused.delete(stream);
      stream.drained();
    }
  }

  /** Writes a DATA frame header, and returns the offset for its `length` payload bytes. */
  #reserveData(stream: Stream, length: number): number {
    stream.window -= length;
    this.window -= length;
    this.streamFrames += 1;
    const at = this.#reserve(frameHeadBytes + length);
    writeFrameHead(this.#bytes, at, length, frameType.data, 0, stream.id);
    return at + frameHeadBytes;
  }

  #reserve(length: number): number {
    const at = this.#length;
    const end = at + length;
    if (at === 0) {
      this.#bytes = this.#newBytes(Math.max(this.#usual, length));
      this.plan();
    } else if (end > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(end * 2);
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    this.#length = end;
    return at;
  }

  #newBytes(length: number): typeof noBytes {
    if (length < writeBytesMax || spare.length < length) return Buffer.allocUnsafe(length);
    const bytes = spare;
    spare = noBytes;
    return bytes;
  }
}

function flushPlanned(): void {
  for (const sender of planned.splice(0)) sender.flush();
}

function goOnWithOne(): void {
  const sender = unfinished.shift();
  if (unfinished.length > 0) setImmediate(goOnWithOne);
  sender?.goOn();
}

/** The empty DATA frame that ends a body without trailers. */
export const endOfData = Buffer.from([0, 0, 0, frameType.data, frameFlag.endStream, 0, 0, 0, 0]);

/** Prepends a table size update of 0 to a HEADERS frame. */
function withoutTable(frame: Uint8Array): Buffer {
  const block = Buffer.concat([Buffer.of(0x20), frame.subarray(frameHeadBytes)]);
  return frameOf(frameType.headers, frame[4] ?? 0, 0, block);
}

function writePrefix(bytes: Buffer, at: number, length: number): void {
  bytes[at] = 0;
  bytes[at + 1] = length >>> 24;
  bytes[at + 2] = length >>> 16;
  bytes[at + 3] = length >>> 8;
  bytes[at + 4] = length;
}
