// The server side of one HTTP/2 connection (RFC 9113). Validates each incoming frame and dispatches it.
import type { Socket } from 'node:net';
import { FloodGuard } from './guards/flood-guard.js';
import { FrameReader } from './framing/frame-reader.js';
import {
  ConnectionError,
  frameBytesMax,
  frameFlag,
  buildFrame,
  frameType,
  goAwayFrame,
  http2Error,
  uint32Frame,
  protocolError,
  settingId,
  settingsFrame,
  defaultWindowSize,
  windowMax,
  stripPadding,
} from './framing/frames.js';
import { HeaderBlockReader, headerListBytesMax } from './header-blocks.js';
import type { GrpcOptions } from './api/options.js';
import { PingPolicy } from './guards/ping-policy.js';
import { FrameSender } from './streams/sender.js';
import { StreamManager, connectionWindow, streamWindow } from './streams/stream-manager.js';

/**
 * The connection is closed if the client leaves more output than this unread. Otherwise, replies to
 * its control frames could pile up without limit.
 */
const unreadBytesMax = 4 * 1024 * 1024;
const keepalivePing = Buffer.from('are you?');
const drainPing = Buffer.from('the last');
/** The largest value of SETTINGS_MAX_CONCURRENT_STREAMS, which means no limit. */
const unlimitedStreams = 2 ** 32 - 1;
const settingsAck = buildFrame(frameType.settings, frameFlag.ack, 0, Buffer.alloc(0));

export class Connection {
  readonly #options: GrpcOptions;
  /** Called once, when the connection has nothing more to send. */
  readonly #onFinished: () => void;
  readonly #reader: FrameReader;
  readonly #sender: FrameSender;
  readonly #headerReader: HeaderBlockReader;
  readonly #floodGuard: FloodGuard;
  readonly #streams: StreamManager;
  readonly #pingPolicy: PingPolicy | undefined;
  /**
   * The value of `Sender.streamFrames` when the last PING arrived. Used to tell whether any stream
   * has sent a frame since then.
   */
  #streamFramesAtLastPing = 0;
  #isDraining = false;
  #isClosed = false;

  constructor(socket: Socket, options: GrpcOptions, onFinished: () => void) {
    this.#options = options;
    this.#onFinished = onFinished;
    this.#reader = new FrameReader(
      () => this.#sendServerPreface(),
      (type, flags, id, bytes, start, end) => this.#handleFrame(type, flags, id, bytes, start, end),
    );
    this.#sender = new FrameSender(socket);
    this.#headerReader = new HeaderBlockReader(options.services);
    this.#floodGuard = new FloodGuard(options.clock);
    const { pingIntervalMinMs = 0 } = options;
    this.#pingPolicy = pingIntervalMinMs === 0 ? undefined : new PingPolicy(pingIntervalMinMs);
    this.#streams = new StreamManager(socket, this.#sender, options, this.#floodGuard, () =>
      this.#finishIfDrained(),
    );
  }

  /** Processes bytes from the socket. All immediate responses are sent in one write. */
  receive(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#sender.cork();
    try {
      this.#reader.read(chunk);
      if (this.#sender.unreadBytes > unreadBytesMax) {
        throw new ConnectionError(
          http2Error.enhanceYourCalm,
          'the client is not reading responses',
        );
      }
    } catch (error) {
      this.#abort(error);
    }
    this.#streams.finishBatch();
    this.#sender.flush();
  }

  /** Stops accepting calls, and finishes when those in progress have ended. */
  drain(): void {
    if (this.#isDraining || this.#isClosed) return;
    this.#isDraining = true;
    if (!this.#reader.isOpen) {
      this.#finish();
      return;
    }
    // Shut down in two steps. The first GOAWAY still admits the calls that are in transit. Once the
    // client acknowledges the PING, they have all arrived and the final GOAWAY follows.
    this.#sender.sendControlFrame(goAwayFrame(windowMax, http2Error.none, ''));
    this.#sender.sendControlFrame(buildFrame(frameType.ping, 0, 0, drainPing));
  }

  ping(): void {
    if (this.#reader.isOpen)
      this.#sender.sendControlFrame(buildFrame(frameType.ping, 0, 0, keepalivePing));
  }

  /** Cancels all calls, because the socket has closed. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#streams.close();
  }

  #sendServerPreface(): void {
    const { streamsMax } = this.#streams;
    this.#sender.sendControlFrame(
      settingsFrame([
        // The setting is omitted when there is no limit.
        ...(streamsMax < unlimitedStreams
          ? [[settingId.maxConcurrentStreams, streamsMax] as const]
          : []),
        [settingId.initialWindowSize, streamWindow],
        [settingId.maxHeaderListSize, headerListBytesMax],
      ]),
    );
    const increment = connectionWindow - defaultWindowSize;
    this.#sender.sendControlFrame(uint32Frame(frameType.windowUpdate, 0, increment));
  }

  #handleFrame(
    type: number,
    flags: number,
    id: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    if (this.#isClosed) return;
    if (this.#headerReader.partialStreamId !== undefined) {
      this.#handleContinuation(type, flags, id, bytes.subarray(start, end));
      return;
    }
    switch (type) {
      case frameType.data:
        this.#streams.handleData(flags, id, bytes, start, end);
        return;
      case frameType.headers:
        this.#handleHeaders(flags, id, bytes, start, end);
        return;
      case frameType.windowUpdate:
        this.#handleWindowUpdate(id, readUint32Payload(bytes, start, end) & windowMax);
        return;
      case frameType.reset:
        readUint32Payload(bytes, start, end);
        this.#streams.cancel(id);
        return;
      case frameType.settings:
        this.#handleSettings(flags, id, bytes, start, end);
        return;
      case frameType.ping:
        this.#handlePing(flags, id, bytes.subarray(start, end));
        return;
      case frameType.pushPromise:
      case frameType.continuation:
        throw protocolError(`an unexpected frame of type ${type}`);
      default:
      // GOAWAY needs no handling, because the client closes the connection when its calls have
      // ended. PRIORITY and unknown frame types are ignored.
    }
  }

  #handleHeaders(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    if (id % 2 === 0) throw protocolError(`a stream with id ${id}`);
    const block = stripPadding(flags, bytes, start, end);
    if ((flags & frameFlag.priority) !== 0) block.begin += 5;
    if (block.begin > block.end) throw protocolError('HEADERS too short');
    const endsStream = (flags & frameFlag.endStream) !== 0;
    if ((flags & frameFlag.endHeaders) !== 0) {
      this.#handleHeaderBlock(id, endsStream, bytes, block.begin, block.end);
    } else {
      this.#headerReader.start(id, endsStream, bytes.subarray(block.begin, block.end));
    }
  }

  #handleContinuation(type: number, flags: number, id: number, fragment: Buffer): void {
    if (type !== frameType.continuation || id !== this.#headerReader.partialStreamId) {
      throw protocolError('another frame in the middle of a header block');
    }
    const complete = this.#headerReader.append(fragment, (flags & frameFlag.endHeaders) !== 0);
    if (complete === undefined) return;
    this.#handleHeaderBlock(id, complete.endsStream, complete.block, 0, complete.block.length);
  }

  #handleHeaderBlock(
    id: number,
    endsStream: boolean,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    const head = this.#headerReader.read(bytes, start, end);
    if (id > this.#streams.lastId) this.#streams.open(id, endsStream, head);
    else this.#streams.handleTrailers(id, endsStream);
  }

  #handleWindowUpdate(id: number, increment: number): void {
    if (id > 0) {
      this.#streams.handleWindowUpdate(id, increment);
      return;
    }
    if (increment === 0) throw protocolError('WINDOW_UPDATE with an increment of 0');
    this.#sender.window += increment;
    if (this.#sender.window > windowMax) {
      throw new ConnectionError(http2Error.flowControl, 'the flow-control window is too large');
    }
  }

  #handleSettings(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    const isAck = (flags & frameFlag.ack) !== 0;
    if (id !== 0) throw protocolError('SETTINGS on a stream');
    if ((end - start) % 6 !== 0 || (isAck && end > start)) {
      throw new ConnectionError(http2Error.frameSize, 'SETTINGS with an invalid size');
    }
    if (isAck) return;
    this.#floodGuard.count('SETTINGS', 10);
    let window: number | undefined;
    for (let offset = start; offset < end; offset += 6) {
      const name = bytes.readUInt16BE(offset);
      const value = bytes.readUInt32BE(offset + 2);
      if (name === settingId.initialWindowSize) window = value;
      else if (name === settingId.headerTableSize) this.#sender.setPeerTableSize(value);
      else if (name === settingId.maxFrameSize && (value < frameBytesMax || value >= 2 ** 24)) {
        throw protocolError(`an invalid maximum frame size of ${value} bytes`);
      }
    }
    // Validate and apply the window size after the loop, because only the last value in a frame matters.
    if (window !== undefined && window > windowMax) {
      throw new ConnectionError(http2Error.flowControl, 'the flow-control window is too large');
    }
    if (window !== undefined) this.#streams.setInitialWindow(window);
    this.#sender.sendControlFrame(settingsAck);
  }

  #handlePing(flags: number, id: number, payload: Buffer): void {
    if (payload.length !== 8) throw new ConnectionError(http2Error.frameSize, 'PING');
    if (id !== 0) throw protocolError('PING on a stream');
    if ((flags & frameFlag.ack) !== 0) {
      if (this.#isDraining && payload.equals(drainPing)) this.#sendFinalGoAway();
      return;
    }
    // Go clients send a PING whenever they receive data, to estimate bandwidth. A PING therefore
    // counts toward the flood limit only if no stream has sent anything since the last one.
    const hasSentToStream = this.#streamFramesAtLastPing !== this.#sender.streamFrames;
    if (!hasSentToStream) this.#floodGuard.count('PING');
    this.#streamFramesAtLastPing = this.#sender.streamFrames;
    this.#sender.sendControlFrame(buildFrame(frameType.ping, frameFlag.ack, 0, payload));
    const now = this.#options.clock.now();
    if (this.#pingPolicy?.allows(now, hasSentToStream, this.#streams.size > 0) === false) {
      throw new ConnectionError(http2Error.enhanceYourCalm, 'too_many_pings');
    }
  }

  #sendFinalGoAway(): void {
    if (this.#streams.lastIdMax !== windowMax) return;
    this.#streams.lastIdMax = this.#streams.lastId;
    this.#sender.sendControlFrame(goAwayFrame(this.#streams.lastId, http2Error.none, ''));
    this.#finishIfDrained();
  }

  #finishIfDrained(): void {
    if (this.#streams.lastIdMax !== windowMax && this.#streams.size === 0) this.#finish();
  }

  #abort(error: unknown): void {
    const isConnectionError = error instanceof ConnectionError;
    if (!isConnectionError) this.#options.onError(error, '');
    const code = isConnectionError ? error.code : http2Error.internal;
    const text = isConnectionError ? error.message : '';
    this.#sender.sendControlFrame(goAwayFrame(this.#streams.lastId, code, text));
    this.#finish();
  }

  #finish(): void {
    if (this.#isClosed) return;
    this.close();
    this.#sender.close();
    this.#onFinished();
  }
}

function readUint32Payload(bytes: Buffer, start: number, end: number): number {
  if (end - start !== 4)
    throw new ConnectionError(http2Error.frameSize, 'a frame with an invalid size');
  return bytes.readUInt32BE(start);
}
