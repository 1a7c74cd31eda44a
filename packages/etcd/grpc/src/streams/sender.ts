// Batches the frames of all of a connection's streams into as few writes as possible. Data that the
// peer or the network cannot accept yet is queued in its stream. Short messages go first and long
// ones are interleaved frame by frame, so a watch event never waits for a large response.
import type { Socket } from 'node:net';
import {
  frameBytesMax,
  frameFlag,
  frameHeadBytes,
  buildFrame,
  frameType,
  defaultWindowSize,
  writeFrameHead,
  writeStreamId,
} from '../framing/frames.js';
import type { LazyMessage } from '../api/methods.js';
import type { Stream } from './stream.js';

/** The target size of one socket write. Data beyond it stays queued in the streams. */
const writeBytesMax = 64 * 1024;
/** The bytes of each write that are reserved for long messages, so that short ones cannot starve them. */
const longMessageReserveBytes = frameBytesMax;
/** The smallest buffer that is allocated for a write. */
const writeBytesMin = 256;
/** The compressed flag and the length, with which every gRPC message starts. */
const prefixBytes = 5;
const defaultTableBytes = 4_096;
const noBytes = Buffer.alloc(0);

/**
 * A large write buffer that is kept for reuse once the socket has consumed it. Allocating a buffer
 * for every write of a long response would trigger repeated garbage collections. Those are slow in
 * a server that holds the whole store in memory.
 */
let spareBuffer = noBytes;

/**
 * Senders that flush at the end of this event-loop iteration. One task flushes them all, because an
 * event may go to thousands of connections.
 */
const scheduledSenders: FrameSender[] = [];
/**
 * Senders that still have data after a flush. Only one of them is flushed per event-loop iteration,
 * so that input is handled in between. Otherwise a local client could starve all others, because it
 * reads so fast that its socket is never full.
 */
const backloggedSenders: FrameSender[] = [];

export class FrameSender {
  /** The connection's send window: how many bytes the peer accepts across all streams. */
  window = defaultWindowSize;
  /** The number of frames sent on streams. */
  streamFrames = 0;
  readonly #socket: Socket;
  /** The data for the next write. Only the first `#length` bytes are in use. */
  #buffer = noBytes;
  #length = 0;
  /** The size of the last write, which the next one often resembles. */
  #sizeHint = writeBytesMin;
  /** Whether the socket has yet to drain the last write. */
  #isSocketFull = false;
  #isFlushing = false;
  #isScheduled = false;
  #isBacklogged = false;
  /** Whether to end the socket after the next write. */
  #isEnding = false;
  /** Whether the next header block must start by setting the HPACK table size to 0. */
  #needsTableSizeUpdate = false;
  #hasDisabledTable = false;
  /** Streams that are ready to send and have at most one frame of data queued, in round-robin order. */
  readonly #shortQueue = new Set<Stream>();
  /** Streams that are ready to send and have more than one frame of data queued, in round-robin order. */
  readonly #longQueue = new Set<Stream>();
  /** Streams that were told to wait, and must be notified when they can send again. */
  readonly #paused = new Set<Stream>();

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('drain', () => {
      this.#isSocketFull = false;
      this.flush();
    });
  }

  /**
   * The size of the frames that are waiting because the peer is not reading. Excludes data that is
   * queued in the streams.
   */
  get unreadBytes(): number {
    return this.#isSocketFull ? this.#length : 0;
  }

  sendStreamFrame(frame: Uint8Array, id: number): void {
    if (this.#needsTableSizeUpdate && frame[3] === frameType.headers) {
      this.#needsTableSizeUpdate = false;
      this.sendStreamFrame(prependTableSizeZero(frame), id);
      return;
    }
    this.streamFrames += 1;
    const offset = this.#reserve(frame.length);
    this.#buffer.set(frame, offset);
    writeStreamId(this.#buffer, offset, id);
  }

  /** Sends a complete frame without changing its stream ID. */
  sendControlFrame(frame: Uint8Array): void {
    const offset = this.#reserve(frame.length);
    this.#buffer.set(frame, offset);
  }

  /** Sends a complete unary response: `headers`, the message and `endFrame`. */
  sendResponse(
    stream: Stream,
    headers: Buffer,
    message: Uint8Array | LazyMessage,
    endFrame: Buffer,
  ): void {
    this.sendStreamFrame(headers, stream.id);
    this.#sendOrQueue(stream, message);
    this.endStream(stream, endFrame);
  }

  /**
   * Returns false on backpressure. The message is still queued, and the stream's `handleDrain` is
   * called when it can send again.
   */
  sendMessage(stream: Stream, message: Uint8Array | LazyMessage): boolean {
    this.#sendOrQueue(stream, message);
    return this.#checkBackpressure(stream);
  }

  /** Sends raw bytes without a gRPC prefix. Returns false on backpressure, and the bytes stay queued. */
  sendData(stream: Stream, data: Uint8Array): boolean {
    stream.enqueue(data);
    this.resume(stream);
    return this.#checkBackpressure(stream);
  }

  /** Ends a stream with `endFrame`, after its queued data. */
  endStream(stream: Stream, endFrame: Uint8Array): void {
    if (stream.queuedBytes > 0) {
      stream.endFrame = endFrame;
      return;
    }
    if (this.#paused.size > 0) this.#paused.delete(stream);
    this.sendStreamFrame(endFrame, stream.id);
    stream.handleEndSent();
  }

  /**
   * Applies the peer's SETTINGS_HEADER_TABLE_SIZE. If it is below the default, HPACK requires a
   * table size update in the next header block. Our encoder never uses the dynamic table, so
   * setting its size to 0 once is enough.
   */
  setPeerTableSize(bytesMax: number): void {
    if (bytesMax >= defaultTableBytes || this.#hasDisabledTable) return;
    this.#hasDisabledTable = true;
    this.#needsTableSizeUpdate = true;
  }

  /** Ends the socket after all frames that are ready. */
  close(): void {
    this.#isEnding = true;
    this.scheduleFlush();
  }

  /** Schedules a stream that has new data or a larger window. */
  resume(stream: Stream): void {
    if (stream.queuedBytes === 0 || stream.window <= 0) return;
    this.#enqueueStream(stream);
    this.scheduleFlush();
  }

  /** Drops a stream's queued data, and stops scheduling it. */
  removeStream(stream: Stream): void {
    stream.clearQueue();
    this.#shortQueue.delete(stream);
    this.#longQueue.delete(stream);
    this.#paused.delete(stream);
  }

  /**
   * Schedules a flush for the end of this event-loop iteration, so that everything that is ready by
   * then shares one write.
   */
  scheduleFlush(): void {
    if (this.#isScheduled || this.#isFlushing) return;
    this.#isScheduled = true;
    // Use a microtask and then `nextTick`, so that callbacks of already settled promises can add
    // their frames before the flush.
    if (scheduledSenders.push(this) === 1) queueMicrotask(() => process.nextTick(flushScheduled));
  }

  /** Holds back all frames until the caller calls `flush`. */
  cork(): void {
    this.#isScheduled = true;
  }

  /** Writes as much as the socket accepts now. */
  flush(): void {
    this.#isScheduled = false;
    if (this.#isSocketFull || this.#isFlushing) return;
    this.#isFlushing = true;
    this.#fillWriteBuffer(this.#shortQueue, writeBytesMax - longMessageReserveBytes);
    this.#fillWriteBuffer(this.#longQueue, writeBytesMax);
    this.#fillWriteBuffer(this.#shortQueue, writeBytesMax);
    this.#notifyDrained();
    this.#isFlushing = false;
    const length = this.#length;
    if (length > 0) this.#write();
    // Stop if the socket is full. Its 'drain' event triggers the next flush.
    if (this.#needsDrain()) return;
    if (this.#isEnding) this.#socket.end();
    else if (length >= writeBytesMax || this.#hasSendableData()) this.#continueLater();
  }

  /** Flushes a sender that has reached the front of `backloggedSenders`. */
  continueFlush(): void {
    this.#isBacklogged = false;
    this.flush();
  }

  #continueLater(): void {
    if (this.#isBacklogged) return;
    this.#isBacklogged = true;
    if (backloggedSenders.push(this) === 1) setImmediate(flushNextBacklogged);
  }

  #needsDrain(): boolean {
    return this.#isSocketFull;
  }

  /** Whether any stream has data that flow control allows to be sent. */
  #hasSendableData(): boolean {
    return this.window > 0 && this.#shortQueue.size + this.#longQueue.size > 0;
  }

  #write(): void {
    const length = this.#length;
    const bytes = this.#buffer;
    this.#buffer = noBytes;
    this.#length = 0;
    this.#sizeHint = Math.max(writeBytesMin, length);
    if (!this.#socket.writable) return;
    this.#isSocketFull = !this.#socket.write(bytes.subarray(0, length));
    if (length >= writeBytesMax && this.#socket.writableLength === 0) spareBuffer = bytes;
  }

  #sendOrQueue(stream: Stream, message: Uint8Array | LazyMessage): void {
    if (message instanceof Uint8Array && this.#canSendNow(stream, prefixBytes + message.length)) {
      this.#appendMessage(stream, message);
    } else {
      this.#queueMessage(stream, message);
    }
  }

  #appendMessage(stream: Stream, message: Uint8Array): void {
    const offset = this.#reserveData(stream, prefixBytes + message.length);
    writePrefix(this.#buffer, offset, message.length);
    this.#buffer.set(message, offset + prefixBytes);
  }

  #queueMessage(stream: Stream, message: Uint8Array | LazyMessage): void {
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, message.length);
    stream.enqueue(prefix);
    if (message instanceof Uint8Array) stream.enqueue(message);
    else stream.enqueueLazyMessage(message);
    this.resume(stream);
  }

  #canSendNow(stream: Stream, length: number): boolean {
    return (
      stream.queuedBytes === 0 &&
      length <= frameBytesMax &&
      length <= stream.window &&
      length <= this.window &&
      this.#length < writeBytesMax
    );
  }

  #checkBackpressure(stream: Stream): boolean {
    if (stream.queuedBytes === 0 && !this.#isSocketFull && this.#length < writeBytesMax)
      return true;
    this.#paused.add(stream);
    return false;
  }

  /** Takes frames from the streams in round-robin order until the write reaches `lengthMax` bytes. */
  #fillWriteBuffer(streams: Set<Stream>, lengthMax: number): void {
    for (const stream of streams) {
      if (this.#length >= lengthMax || this.window <= 0) return;
      // Remove the stream from the set. If it has more data, it is added again at the end, and this
      // loop reaches it again.
      streams.delete(stream);
      const sendableBytes = Math.min(stream.queuedBytes, stream.window, this.window, frameBytesMax);
      const length = sendableBytes <= 0 ? 0 : stream.generate(sendableBytes);
      if (length === 0) continue;
      const offset = this.#reserveData(stream, length);
      stream.dequeueInto(length, this.#buffer, offset);
      if (stream.queuedBytes > 0) {
        if (stream.window > 0) this.#enqueueStream(stream);
      } else if (stream.endFrame !== undefined) {
        this.#paused.delete(stream);
        this.sendStreamFrame(stream.endFrame, stream.id);
        stream.handleEndSent();
      }
    }
  }

  #enqueueStream(stream: Stream): void {
    if (stream.queuedBytes <= frameBytesMax) {
      this.#longQueue.delete(stream);
      this.#shortQueue.add(stream);
    } else {
      this.#shortQueue.delete(stream);
      this.#longQueue.add(stream);
    }
  }

  #notifyDrained(): void {
    for (const stream of this.#paused) {
      if (this.#length >= writeBytesMax) return;
      if (stream.queuedBytes > 0) continue;
      this.#paused.delete(stream);
      stream.handleDrain();
    }
  }

  /** Writes a DATA frame header, and returns the offset for its `length` payload bytes. */
  #reserveData(stream: Stream, length: number): number {
    stream.window -= length;
    this.window -= length;
    this.streamFrames += 1;
    const offset = this.#reserve(frameHeadBytes + length);
    writeFrameHead(this.#buffer, offset, length, frameType.data, 0, stream.id);
    return offset + frameHeadBytes;
  }

  #reserve(length: number): number {
    const offset = this.#length;
    const end = offset + length;
    if (offset === 0) {
      this.#buffer = this.#allocateBuffer(Math.max(this.#sizeHint, length));
      this.scheduleFlush();
    } else if (end > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(end * 2);
      this.#buffer.copy(larger, 0, 0, offset);
      this.#buffer = larger;
    }
    this.#length = end;
    return offset;
  }

  #allocateBuffer(length: number): typeof noBytes {
    if (length < writeBytesMax || spareBuffer.length < length) return Buffer.allocUnsafe(length);
    const bytes = spareBuffer;
    spareBuffer = noBytes;
    return bytes;
  }
}

function flushScheduled(): void {
  for (const sender of scheduledSenders.splice(0)) sender.flush();
}

function flushNextBacklogged(): void {
  const sender = backloggedSenders.shift();
  if (backloggedSenders.length > 0) setImmediate(flushNextBacklogged);
  sender?.continueFlush();
}

/** The empty DATA frame that ends a body without trailers. */
export const endStreamDataFrame = Buffer.from([
  0,
  0,
  0,
  frameType.data,
  frameFlag.endStream,
  0,
  0,
  0,
  0,
]);

function prependTableSizeZero(frame: Uint8Array): Buffer {
  const block = Buffer.concat([Buffer.of(0x20), frame.subarray(frameHeadBytes)]);
  return buildFrame(frameType.headers, frame[4] ?? 0, 0, block);
}

function writePrefix(bytes: Buffer, offset: number, length: number): void {
  bytes[offset] = 0;
  bytes[offset + 1] = length >>> 24;
  bytes[offset + 2] = length >>> 16;
  bytes[offset + 3] = length >>> 8;
  bytes[offset + 4] = length;
}
