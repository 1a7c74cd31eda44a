// Puts the frames of all streams of a connection into as few writes as can be. Data that the peer or the
// network does not take waits in its stream. Short messages go first, long ones take turns piece by piece,
// so an event of a watch never waits for a large answer.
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

/** With more than this in one write, data waits in the streams. */
const writeBytesMax = 64 * 1024;
/** The bytes that long messages can count on in each write. */
const longShare = frameBytesMax;
/** The least that is reserved for a write. */
const writeBytesMin = 256;
/** Compressed flag and length, which every message of gRPC begins with. */
const prefixBytes = 5;
const tableBytesAtStart = 4_096;
const noBytes = Buffer.alloc(0);

/**
 * The memory of a large write that the socket took at once. Buffers of this size make the collector of garbage
 * look through the whole store, again and again during a long list.
 */
let spare = noBytes;

/** They write at the end of this turn. One task does that for all: an event may go to thousands. */
const planned: Sender[] = [];
/**
 * They have more to write, and go on one by one, each behind the input that has come meanwhile. A client on
 * the same machine reads so fast that its socket is never full, and nobody else would get a turn.
 */
const unfinished: Sender[] = [];

export class Sender {
  /** How many bytes the peer takes on all streams together. */
  window = windowAtStart;
  /** How many frames were sent to streams. */
  streamFrames = 0;
  readonly #socket: Socket;
  /** The bytes that leave with the next write; its first `#length` bytes are in use. */
  #bytes = noBytes;
  #length = 0;
  /** The size of the last write, since the next one is often alike. */
  #usual = writeBytesMin;
  /** The socket has not taken the last write yet. */
  #isFull = false;
  #isFlushing = false;
  #isPlanned = false;
  #isUnfinished = false;
  /** The socket ends behind the next write. */
  #isEnding = false;
  /** The next header block has to say that no table is used. */
  #dropsTable = false;
  #hasDroppedTable = false;
  /** Streams whose next data may go, in the order of their turns. */
  readonly #short = new Set<Stream>();
  readonly #long = new Set<Stream>();
  /** Streams that were told to wait, and shall hear when they need not any more. */
  readonly #paused = new Set<Stream>();

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('drain', () => {
      this.#isFull = false;
      this.flush();
    });
  }

  /** The bytes that gather while the peer reads nothing, beside the data that waits in the streams. */
  get unreadBytes(): number {
    return this.#isFull ? this.#length : 0;
  }

  /** Sends a whole frame, which belongs to the stream `id`. */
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

  /** Sends a frame as it is. */
  control(frame: Uint8Array): void {
    const at = this.#reserve(frame.length);
    this.#bytes.set(frame, at);
  }

  /** Sends a whole answer: the frames `headers` and `endFrame`, and a message between them. */
  answer(stream: Stream, head: Buffer, message: Uint8Array | LongMessage, last: Buffer): void {
    this.frame(head, stream.id);
    this.#send(stream, message);
    this.end(stream, last);
  }

  /** Sends a message of gRPC. False: it is taken, and the stream hears when the next one may come. */
  message(stream: Stream, message: Uint8Array | LongMessage): boolean {
    this.#send(stream, message);
    return this.#takesMore(stream);
  }

  /** As `message`, for bytes as they are. */
  data(stream: Stream, data: Uint8Array): boolean {
    stream.wait(data);
    this.resume(stream);
    return this.#takesMore(stream);
  }

  /** Ends a stream with this frame, behind its data. */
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
   * The peer has set the size of our header table. Where that is below what it was, the next block has to say
   * that we follow. As none uses the table, the smallest size is right once for ever.
   */
  followTableSize(bytesMax: number): void {
    if (bytesMax >= tableBytesAtStart || this.#hasDroppedTable) return;
    this.#hasDroppedTable = true;
    this.#dropsTable = true;
  }

  /** Ends the socket behind all frames that are ready. */
  close(): void {
    this.#isEnding = true;
    this.plan();
  }

  /** The stream has data, or its window has grown. */
  resume(stream: Stream): void {
    if (stream.waitingBytes === 0 || stream.window <= 0) return;
    this.#line(stream);
    this.plan();
  }

  /** Nothing more goes out on the stream. */
  forget(stream: Stream): void {
    stream.dropWaiting();
    this.#short.delete(stream);
    this.#long.delete(stream);
    this.#paused.delete(stream);
  }

  /** Writes at the end of this turn, when all that is ready now has had its say. */
  plan(): void {
    if (this.#isPlanned || this.#isFlushing) return;
    this.#isPlanned = true;
    // Promises that are settled by now come first, and Node's own queue behind them.
    if (planned.push(this) === 1) queueMicrotask(() => process.nextTick(flushPlanned));
  }

  /** Lets all frames up to the next `flush`, which has to follow, leave with it. */
  hold(): void {
    this.#isPlanned = true;
  }

  /** Writes all that the socket takes now. */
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
    // The socket says when it takes more.
    if (this.#needsDrain()) return;
    if (this.#isEnding) this.#socket.end();
    else if (length >= writeBytesMax || this.#hasReady()) this.#goOnLater();
  }

  /** It is its turn to go on. */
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

  /** Some data waits for nothing but its turn. */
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

  /** Gives streams their turns until the write is as long as `lengthMax`. */
  #fill(streams: Set<Stream>, until: number): void {
    for (const stream of streams) {
      if (this.#length >= until || this.window <= 0) return;
      // An item that is added to a set again comes last, and in the same walk.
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

  /** Puts a stream behind those that wait for their turn already. */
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

  /** The place for `length` bytes of data, behind the head of their frame. */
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

/** The end of a body that has no trailers. */
export const endOfData = Buffer.from([0, 0, 0, frameType.data, frameFlag.endStream, 0, 0, 0, 0]);

/** A frame of headers that begins with a table size of 0. */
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
