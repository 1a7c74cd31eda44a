// The streams of one connection: their lifecycle, flow control and memory limits.
import type { Socket } from 'node:net';
import { DeadlineTracker } from './deadlines.js';
import type { FloodGuard } from '../guards/flood-guard.js';
import {
  ConnectionError,
  frameFlag,
  frameType,
  http2Error,
  uint32Frame,
  protocolError,
  defaultWindowSize,
  windowMax,
  stripPadding,
} from '../framing/frames.js';
import { GrpcCall } from './grpc-call.js';
import { HttpRequestStream } from './http-request-stream.js';
import type { GrpcOptions } from '../api/options.js';
import type { RequestHead } from './request-head.js';
import type { FrameSender } from './sender.js';
import type { StreamOwner } from './stream-owner.js';
import type { Stream } from './stream.js';

const defaultStreamsMax = 16_384;
/** The receive windows: how much a client may send before a WINDOW_UPDATE, per stream and per connection. */
export const streamWindow = 1024 * 1024;
export const connectionWindow = 16 * 1024 * 1024;
/** The memory that incomplete requests and unread responses may hold before new calls are refused. */
const heldBytesMax = 512 * 1024 * 1024;

export class StreamManager implements StreamOwner {
  readonly options: GrpcOptions;
  readonly sender: FrameSender;
  readonly socket: Socket;
  /** The limit on concurrent streams that is announced to clients. */
  readonly streamsMax: number;
  /** The highest stream ID that the client has opened. */
  lastId = 0;
  /** The highest stream ID that the client may open. */
  lastIdMax = windowMax;
  readonly #floodGuard: FloodGuard;
  readonly #onStreamEnd: () => void;
  readonly #deadlines: DeadlineTracker;
  readonly #streams = new Map<number, Stream>();
  /**
   * Calls with a deadline that arrived in the current batch of input. Tracking their deadlines is
   * deferred to `finishBatch`, because most have finished by then.
   */
  readonly #newTimedCalls: GrpcCall[] = [];
  #batchTime: number | undefined;
  /** The send window of a new stream. */
  #initialWindow = defaultWindowSize;
  #unackedBytes = 0;
  #heldBytes = 0;

  constructor(
    socket: Socket,
    sender: FrameSender,
    options: GrpcOptions,
    guard: FloodGuard,
    onStreamEnd: () => void,
  ) {
    this.socket = socket;
    this.sender = sender;
    this.options = options;
    this.streamsMax = options.streamsMax ?? defaultStreamsMax;
    this.#floodGuard = guard;
    this.#onStreamEnd = onStreamEnd;
    this.#deadlines = new DeadlineTracker(options.clock);
  }

  get size(): number {
    return this.#streams.size;
  }

  /** Opens a stream for a request whose headers have arrived. */
  open(id: number, endsStream: boolean, head: RequestHead): void {
    this.lastId = id;
    if (id > this.lastIdMax) return;
    if (this.#streams.size >= this.streamsMax || this.#heldBytes > heldBytesMax) {
      this.#rejectStream(id, http2Error.refusedStream);
    } else if (!head.isValid || (!head.isGrpc && this.options.http === undefined)) {
      this.#rejectStream(id, http2Error.protocol);
    } else {
      const stream = this.#createStream(id, head);
      this.#streams.set(id, stream);
      stream.isHalfClosed = endsStream;
      stream.handleOpen();
      if (endsStream) stream.handleHalfClose();
    }
  }

  /** Request trailers are ignored, except that they end the request. */
  handleTrailers(id: number, endsStream: boolean): void {
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isHalfClosed) return;
    stream.isHalfClosed = endsStream;
    if (endsStream) stream.handleHalfClose();
    else this.reset(stream, http2Error.protocol);
  }

  handleData(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    const length = end - start;
    this.#unackedBytes += length;
    if (this.#unackedBytes > connectionWindow) {
      throw new ConnectionError(
        http2Error.flowControl,
        "the connection's flow-control window was exceeded",
      );
    }
    if (this.#unackedBytes >= connectionWindow / 2) {
      this.#send(uint32Frame(frameType.windowUpdate, 0, this.#unackedBytes));
      this.#unackedBytes = 0;
    }
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isHalfClosed) {
      // Ignore data that was in transit when its stream ended. Data for a stream that was never
      // opened is a protocol error.
      if (id === 0 || id > this.lastId) throw protocolError('data without a stream');
      return;
    }
    const endsStream = (flags & frameFlag.endStream) !== 0;
    const data = stripPadding(flags, bytes, start, end);
    stream.unackedBytes += length;
    if (stream.unackedBytes > streamWindow) {
      this.reset(stream, http2Error.flowControl);
      return;
    }
    if (length === 0 && !endsStream) this.#floodGuard.count('empty DATA');
    stream.isHalfClosed = endsStream;
    if (data.end > data.begin) stream.handleData(bytes, data.begin, data.end);
    if (endsStream) stream.handleHalfClose();
    else if (this.#heldBytes > heldBytesMax) this.reset(stream, http2Error.refusedStream);
    else this.replenishWindow(stream);
  }

  handleWindowUpdate(id: number, increment: number): void {
    if (id > this.lastId) throw protocolError('WINDOW_UPDATE without a stream');
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    stream.window += increment;
    if (increment === 0) this.reset(stream, http2Error.protocol);
    else if (stream.window > windowMax) this.reset(stream, http2Error.flowControl);
    else this.sender.resume(stream);
  }

  /** Handles RST_STREAM from the client. */
  cancel(id: number): void {
    if (id === 0 || id > this.lastId) throw protocolError('RST_STREAM without a stream');
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#floodGuard.count('RST_STREAM');
    this.#drop(stream);
  }

  /** The windows of open streams change by the same difference. */
  setInitialWindow(window: number): void {
    const delta = window - this.#initialWindow;
    if (delta === 0) return;
    this.#initialWindow = window;
    for (const stream of this.#streams.values()) {
      stream.window += delta;
      this.sender.resume(stream);
    }
  }

  remove(stream: Stream): void {
    if (!this.#streams.delete(stream.id)) return;
    this.setHeldBytes(stream, 0);
    if (stream.deadline !== undefined) this.#deadlines.delete(stream);
    // Tell the client that it need not send the rest of its request.
    if (!stream.isHalfClosed) {
      this.#send(uint32Frame(frameType.reset, stream.id, http2Error.none));
    }
    this.#onStreamEnd();
  }

  reset(stream: Stream, code: number): void {
    if (!this.#streams.has(stream.id)) return;
    stream.isHalfClosed = true;
    this.#send(uint32Frame(frameType.reset, stream.id, code));
    this.#drop(stream);
  }

  setHeldBytes(stream: Stream, bytes: number): void {
    this.#heldBytes += bytes - stream.heldBytes;
    stream.heldBytes = bytes;
  }

  replenishWindow(stream: Stream): void {
    const bytes = stream.unackedBytes;
    // Withhold the window update while responses are queued, so that a client that does not read
    // cannot keep sending.
    if (bytes < streamWindow / 2 || stream.isHalfClosed || stream.queuedBytes > 0) return;
    stream.unackedBytes = 0;
    this.#send(uint32Frame(frameType.windowUpdate, stream.id, bytes));
  }

  /** Called after a batch of input has been processed. Starts tracking the deadlines of unfinished calls. */
  finishBatch(): void {
    this.#batchTime = undefined;
    if (this.#newTimedCalls.length === 0) return;
    for (const call of this.#newTimedCalls) {
      if (!call.isFinished || call.queuedBytes > 0) this.#deadlines.add(call);
    }
    this.#newTimedCalls.length = 0;
  }

  /** Cancels all streams, because the connection has closed. */
  close(): void {
    this.#deadlines.close();
    const streams = [...this.#streams.values()];
    this.#streams.clear();
    for (const stream of streams) {
      this.sender.removeStream(stream);
      stream.handleCancel();
    }
  }

  #createStream(id: number, head: RequestHead): Stream {
    const { http } = this.options;
    if (!head.isGrpc && http !== undefined) {
      return new HttpRequestStream(id, this.#initialWindow, this, head, http);
    }
    const call = new GrpcCall(id, this.#initialWindow, this, head, this.#computeDeadline(head));
    if (call.deadline !== undefined) this.#newTimedCalls.push(call);
    return call;
  }

  #rejectStream(id: number, code: number): void {
    this.#floodGuard.count('refused calls');
    this.#send(uint32Frame(frameType.reset, id, code));
  }

  #computeDeadline({ timeoutMs }: RequestHead): number | undefined {
    if (timeoutMs === undefined) return undefined;
    this.#batchTime ??= this.options.clock.now();
    return this.#batchTime + timeoutMs;
  }

  #drop(stream: Stream): void {
    stream.isHalfClosed = true;
    this.sender.removeStream(stream);
    this.remove(stream);
    stream.handleCancel();
  }

  #send(frame: Buffer): void {
    this.sender.sendControlFrame(frame);
  }
}
