// Relays an HTTP/2 connection. Frames are forwarded unchanged, so deadlines, cancellation, flow
// control and pings work end to end. Only the last frame of each message waits until the proxy has
// decided whether to inject a fault.
import { failures, rpcs } from '@corral/v3-protocol';
import type { Failure, RpcName } from '@corral/v3-protocol';
import {
  FrameReader,
  clientPreface,
  errorTrailersFrame,
  frameFlag,
  frameHeadBytes,
  buildFrame,
  frameType,
  http2Error,
  uint32Frame,
  trailersOnlyFrame,
  settingId,
  stripPadding,
  writeStreamId,
} from '@corral/grpc/http2';
import { TooLargeError, tryOrUndefined } from '@corral/kit';
import { createCallObserver } from '../calls/call-observer.js';
import { injectedMark } from '../../requests/types.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { GrpcStream } from './grpc-stream.js';
import { HeaderBlocks, tableBytesMax, findHeader } from './header-blocks.js';
import type { HeaderBlock } from './header-blocks.js';
import type { MemberUrlRewriter } from '../calls/member-url-rewriter.js';
import { rewriteMemberListFrame } from './member-list-frame.js';
import type { ProxiedConnection } from './proxied-connection.js';

const rpcsByPath: ReadonlyMap<string, RpcName> = new Map(
  (Object.keys(rpcs) as RpcName[]).map((name) => [rpcs[name].path, name]),
);

/**
 * The maximum values in the SETTINGS frames that the proxy forwards. They keep frames and HPACK tables within
 * the sizes that the proxy can decode.
 */
const settingLimits: ReadonlyMap<number, number> = new Map([
  [settingId.headerTableSize, tableBytesMax],
  [settingId.maxFrameSize, 16_384],
]);

/**
 * Injected faults use etcd's error for a member that is shutting down. The text must stay exact,
 * because the Go client maps it to `ErrStopped`.
 */
const serverStopped: Failure = failures.serverStopped;

const protocolErrorNames: ReadonlySet<string> = new Set(['ConnectionError', 'HpackError']);

/** An HTTP/2 frame. `id` is its stream ID, and its payload is the range of `bytes` from `start` to `end`. */
type Frame = {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
};

export class Http2Relay {
  readonly #connection: ProxiedConnection;
  readonly #run: EtcdRun;
  readonly #urlRewriter: MemberUrlRewriter;
  readonly #clientBlocks = new HeaderBlocks();
  readonly #memberBlocks = new HeaderBlocks();
  /** Outgoing frames, which `#flush` writes in one batch. */
  #toClient: Uint8Array[] = [];
  #toMember: Uint8Array[] = [];
  readonly #streams = new Map<number, GrpcStream>();
  /**
   * The number of bytes that the proxy added to responses by rewriting them. The member never sent
   * these bytes, so they are subtracted from the client's WINDOW_UPDATE frames.
   */
  #extraBytes = 0;
  /** Whether to close the connection after the next flush. */
  #isStopping = false;
  /**
   * Whether the member's first frame (the server preface) has arrived. Frames for the client are
   * queued until then, because the preface must come first (RFC 9113, 3.4).
   */
  #hasServerPreface = false;

  constructor(connection: ProxiedConnection, run: EtcdRun, urlRewriter: MemberUrlRewriter) {
    this.#connection = connection;
    this.#run = run;
    this.#urlRewriter = urlRewriter;
    const clientReader = new FrameReader(
      () => this.#toMember.push(clientPreface),
      (type, flags, id, bytes, start, end) =>
        this.#onClientFrame({ type, flags, id, bytes, start, end }),
    );
    const memberReader = new FrameReader(
      () => undefined,
      (type, flags, id, bytes, start, end) => {
        this.#onMemberFrame({ type, flags, id, bytes, start, end });
        this.#hasServerPreface = true;
      },
    );
    memberReader.isOpen = true;
    connection.client.on('data', (chunk: Buffer) => this.#read(clientReader, chunk));
    connection.member.on('data', (chunk: Buffer) => this.#read(memberReader, chunk));
  }

  /** Fails all open calls and closes the connection, like a member that is shutting down. */
  stop(): void {
    this.#toClient.push(buildGoAwayFrame());
    for (const stream of this.#streams.values()) {
      if (!stream.isClosed) stream.onEnd(undefined);
      this.#failStream(stream, serverStopped);
    }
    this.#isStopping = true;
    this.#flush();
  }

  #read(reader: FrameReader, chunk: Buffer): void {
    if (!this.#connection.client.writableEnded) this.#runGuarded(() => reader.read(chunk));
  }

  /** Calls `handle`, and then sends the frames that it has queued. Destroys the connection if `handle` throws. */
  #runGuarded(handle: () => void): void {
    try {
      handle();
    } catch (error) {
      // Do not report a protocol error as a bug in the proxy. Just close the connection, as a member would.
      const isProtocolError =
        error instanceof TooLargeError ||
        (error instanceof Error && protocolErrorNames.has(error.name));
      if (!isProtocolError) this.#run.reportInternalError(error);
      this.#connection.destroy();
      return;
    }
    this.#flush();
  }

  #flush(): void {
    const { client, member } = this.#connection;
    if (this.#toMember.length > 0) this.#connection.send(member, concatFrames(this.#toMember));
    this.#toMember = [];
    if (!this.#hasServerPreface) return;
    if (this.#toClient.length > 0) this.#connection.send(client, concatFrames(this.#toClient));
    this.#toClient = [];
    if (this.#isStopping) this.#connection.end();
  }

  #onClientFrame(frame: Frame): void {
    const { type, flags, id } = frame;
    const stream = this.#streams.get(id);
    if (type === frameType.headers || type === frameType.continuation) {
      const block = this.#clientBlocks.read(
        id,
        flags,
        getFrameBytes(frame),
        getHeaderFragment(frame),
      );
      if (block !== undefined) this.#onClientHeaders(block, stream);
    } else if (type === frameType.settings) {
      this.#memberBlocks.isTableSizeReduced ||= reducesTableSize(frame);
      this.#toMember.push(clampSettings(frame));
    } else if (type === frameType.windowUpdate && id === 0 && frame.end - frame.start === 4) {
      this.#onWindowUpdate(frame);
    } else if (stream === undefined) {
      this.#toMember.push(getFrameBytes(frame));
    } else if (type === frameType.data) {
      this.#onClientData(frame, stream);
    } else if (!stream.isClosed) {
      this.#toMember.push(getFrameBytes(frame));
      if (type === frameType.reset) this.#onClientReset(stream);
    }
  }

  #onClientReset(stream: GrpcStream): void {
    stream.onEnd(undefined);
    this.#removeStream(stream);
  }

  /**
   * Stops tracking a stream, and marks it as closed. If a fault is still delaying the stream's request, the
   * mark keeps the request from being forwarded later.
   */
  #removeStream(stream: GrpcStream): void {
    stream.isClosed = true;
    this.#streams.delete(stream.id);
  }

  #onClientHeaders(block: HeaderBlock, stream: GrpcStream | undefined): void {
    if (stream === undefined) {
      const name = rpcsByPath.get(findHeader(block, ':path') ?? '');
      if (name !== undefined) this.#streams.set(block.id, this.#createStream(name, block));
    } else {
      stream.isHalfClosed ||= block.endsStream;
    }
    if (stream?.deferredFrames === undefined && stream?.isClosed !== true) {
      this.#toMember.push(...this.#clientBlocks.forward(block));
    } else {
      const frames = this.#clientBlocks.withhold(block);
      stream.deferredFrames?.push(() => {
        if (!stream.isClosed) this.#toMember.push(...frames);
      });
    }
  }

  #createStream(name: RpcName, block: HeaderBlock): GrpcStream {
    const token = findHeader(block, 'token') ?? findHeader(block, 'authorization');
    const requiresLeader = findHeader(block, 'hasleader') === 'true';
    const source = {
      token,
      connection: this.#connection,
      isPooled: false,
      requiresLeader,
    };
    const contentType = findHeader(block, 'content-type') ?? 'application/grpc';
    return new GrpcStream(block.id, name, createCallObserver(name, this.#run, source), contentType);
  }

  #onClientData(frame: Frame, stream: GrpcStream): void {
    stream.isHalfClosed ||= (frame.flags & frameFlag.endStream) !== 0;
    if (stream.isClosed) {
      this.#creditClient(frame);
    } else if (stream.deferredFrames !== undefined) {
      stream.deferredFrames.push(() => this.#onClientData(frame, stream));
    } else {
      const action = stream.onRequestData(getPayload(frame));
      if (action === undefined) this.#toMember.push(getFrameBytes(frame));
      else this.#injectFault(frame, stream, action);
    }
  }

  #injectFault(frame: Frame, stream: GrpcStream, { kind, ready, error }: FaultAction): void {
    if (kind === 'answer-lost' && rpcs[stream.name].streams === 'none') {
      stream.dropsResponse = true;
      this.#toMember.push(getFrameBytes(frame));
    } else if (ready !== undefined) {
      const deferredFrames = (stream.deferredFrames = [] as (() => void)[]);
      const resume = (): void => {
        stream.deferredFrames = undefined;
        if (error !== undefined) this.#failStream(stream, error);
        if (stream.isClosed) this.#creditClient(frame);
        else this.#toMember.push(getFrameBytes(frame));
        for (const processFrame of deferredFrames) processFrame();
      };
      void ready.then(() => this.#runGuarded(resume));
    } else {
      this.#creditClient(frame);
      this.#failStream(stream, error ?? serverStopped);
    }
  }

  #onMemberFrame(frame: Frame): void {
    const { type, flags, id } = frame;
    const stream = this.#streams.get(id);
    if (type === frameType.headers || type === frameType.continuation) {
      const block = this.#memberBlocks.read(
        id,
        flags,
        getFrameBytes(frame),
        getHeaderFragment(frame),
      );
      if (block === undefined) return;
      if (stream === undefined) this.#toClient.push(...this.#memberBlocks.forward(block));
      else this.#onMemberHeaders(block, stream);
    } else if (type === frameType.settings) {
      this.#clientBlocks.isTableSizeReduced ||= reducesTableSize(frame);
      if (this.#hasServerPreface) this.#toClient.push(clampSettings(frame));
      else this.#toClient.unshift(clampSettings(frame));
    } else if (stream === undefined) {
      this.#toClient.push(getFrameBytes(frame));
    } else if (type === frameType.data) {
      this.#onMemberData(frame, stream);
    } else if (type === frameType.reset && !stream.isClosed) {
      stream.onInterrupt();
      stream.onEnd(undefined);
      if (stream.dropsResponse) {
        this.#failStream(stream, serverStopped);
      } else {
        this.#toClient.push(getFrameBytes(frame));
        this.#removeStream(stream);
      }
    } else if (!stream.isClosed) {
      this.#toClient.push(getFrameBytes(frame));
    }
  }

  #onMemberHeaders(block: HeaderBlock, stream: GrpcStream): void {
    if (stream.isClosed || stream.dropsResponse) this.#memberBlocks.withhold(block);
    if (stream.isClosed) return;
    if (block.endsStream) {
      const code = Number(findHeader(block, 'grpc-status') ?? 2);
      const message = findHeader(block, 'grpc-message') ?? '';
      stream.onEnd(code, tryOrUndefined(() => decodeURIComponent(message)) ?? message);
    }
    if (stream.dropsResponse) {
      if (block.endsStream) this.#failStream(stream, serverStopped);
      return;
    }
    stream.hasSentHeaders = true;
    this.#toClient.push(...this.#memberBlocks.forward(block));
    if (block.endsStream) this.#removeStream(stream);
  }

  #onMemberData(frame: Frame, stream: GrpcStream): void {
    if (stream.isClosed) {
      this.#creditMember(frame);
      return;
    }
    const action = stream.onResponseData(getPayload(frame));
    if (stream.isUninspectedStream)
      this.#run.unrecordedStream = 'a stream was not recorded after a message that was too large';
    if (stream.dropsResponse) {
      this.#creditMember(frame);
      this.#toMember.push(buildWindowUpdate(frame.id, frame));
    } else if (action !== undefined) {
      this.#creditMember(frame);
      this.#failStream(stream, serverStopped, action.ready);
    } else {
      const rewritten = rewriteMemberListFrame(
        stream.name,
        frame.flags,
        frame.id,
        getPayload(frame),
        this.#urlRewriter,
      );
      this.#toClient.push(rewritten ?? getFrameBytes(frame));
      if (rewritten !== undefined)
        this.#adjustWindow(rewritten.length - getFrameBytes(frame).length);
    }
  }

  /** Sends the client `failure` instead of the rest of the response, and cancels the call on the member. */
  #failStream(stream: GrpcStream, failure: Failure, ready?: Promise<unknown>): void {
    // Report the interruption even if the stream is already closed. When a watch request triggers the
    // `unavailable` fault, the stream is closed before the observer has registered that watch.
    stream.onInterrupt();
    if (stream.isClosed) return;
    stream.isClosed = true;
    this.#toMember.push(uint32Frame(frameType.reset, stream.id, http2Error.cancel));
    const sendError = (): void => {
      const { code, message } = failure;
      const frame = stream.hasSentHeaders
        ? errorTrailersFrame(code, message)
        : trailersOnlyFrame(stream.contentType, code, message);
      writeStreamId(frame, 0, stream.id);
      this.#toClient.push(...this.#memberBlocks.inject(frame));
      if (stream.isHalfClosed) return;
      this.#toClient.push(uint32Frame(frameType.reset, stream.id, http2Error.none));
    };
    if (ready === undefined) sendError();
    else void ready.then(() => this.#runGuarded(sendError));
  }

  /** Gives the client back the flow-control credit that it spent on a DATA frame that the proxy has dropped. */
  #creditClient(frame: Frame): void {
    if (frame.end > frame.start) this.#toClient.push(buildWindowUpdate(0, frame));
  }

  #creditMember(frame: Frame): void {
    if (frame.end > frame.start) this.#toMember.push(buildWindowUpdate(0, frame));
  }

  /** Corrects flow control after a rewritten frame has grown by `addedBytes`, which may be negative. */
  #adjustWindow(addedBytes: number): void {
    if (addedBytes < 0) this.#toMember.push(uint32Frame(frameType.windowUpdate, 0, -addedBytes));
    else this.#extraBytes += addedBytes;
  }

  /** Forwards the client's connection-level WINDOW_UPDATE, minus the bytes that the proxy added. */
  #onWindowUpdate(frame: Frame): void {
    const bytes = frame.bytes.readUInt32BE(frame.start);
    const extraBytes = Math.min(bytes, this.#extraBytes);
    this.#extraBytes -= extraBytes;
    if (extraBytes === 0) this.#toMember.push(getFrameBytes(frame));
    else if (bytes > extraBytes) {
      this.#toMember.push(uint32Frame(frameType.windowUpdate, 0, bytes - extraBytes));
    }
  }
}

/**
 * Builds the GOAWAY frame of a simulated shutdown. Its last stream ID is the highest possible one. With a lower
 * ID, clients would treat later calls as unprocessed and retry them automatically.
 */
function buildGoAwayFrame(): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(2 ** 31 - 1);
  return buildFrame(frameType.goAway, 0, 0, Buffer.concat([head, Buffer.from(injectedMark)]));
}

function getFrameBytes({ bytes, start, end }: Frame): Buffer {
  return bytes.subarray(start - frameHeadBytes, end);
}

function getPayload({ flags, bytes, start, end }: Frame): Buffer {
  const data = stripPadding(flags, bytes, start, end);
  return bytes.subarray(data.begin, data.end);
}

function getHeaderFragment(frame: Frame): Buffer {
  if (frame.type === frameType.continuation) return getPayload({ ...frame, flags: 0 });
  const fragment = getPayload(frame);
  return (frame.flags & frameFlag.priority) === 0 ? fragment : fragment.subarray(5);
}

function reducesTableSize({ bytes, start, end }: Frame): boolean {
  for (let offset = start; offset + 6 <= end; offset += 6) {
    const isTableSize = bytes.readUInt16BE(offset) === settingId.headerTableSize;
    if (isTableSize && bytes.readUInt32BE(offset + 2) < tableBytesMax) return true;
  }
  return false;
}

function clampSettings(frame: Frame): Buffer {
  const copy = Buffer.from(getFrameBytes(frame));
  for (let offset = frameHeadBytes; offset + 6 <= copy.length; offset += 6) {
    const limit = settingLimits.get(copy.readUInt16BE(offset));
    if (limit !== undefined)
      copy.writeUInt32BE(Math.min(limit, copy.readUInt32BE(offset + 2)), offset + 2);
  }
  return copy;
}

function buildWindowUpdate(id: number, { start, end }: Frame): Buffer {
  return uint32Frame(frameType.windowUpdate, id, end - start);
}

function concatFrames(frames: readonly Uint8Array[]): Uint8Array {
  const [first] = frames;
  return frames.length === 1 && first !== undefined ? first : Buffer.concat(frames);
}
