// Relays an HTTP/2 connection. Frames are forwarded unchanged, so deadlines, cancellation, flow
// control and pings work end to end. Only the last frame of each message waits until the proxy has
// decided whether to inject a fault.
import { failures, rpcs } from '@corral/etcd3';
import type { Failure, RpcName } from '@corral/etcd3';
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
import { TooLargeError } from '@corral/kit';
import { callOf } from '../calls/call.js';
import { readable } from '../../machine/readable.js';
import { injectedMark } from '../../names/seen.js';
import type { Verdict } from '../../run/run.js';
import type { EtcdRun } from '../run/run.js';
import { GrpcStream } from './grpc-stream.js';
import { HeaderBlocks, tableBytesMax, valueOf } from './header-blocks.js';
import type { Block } from './header-blocks.js';
import type { Disguise } from '../calls/disguise.js';
import { disguised } from './disguised-frame.js';
import type { Pair } from './pair.js';

const rpcOfPath: ReadonlyMap<string, RpcName> = new Map(
  (Object.keys(rpcs) as RpcName[]).map((name) => [rpcs[name].path, name]),
);

/** Upper bounds for SETTINGS values, so that neither side allows the other to send more than the proxy can read. */
const limits: ReadonlyMap<number, number> = new Map([
  [settingId.headerTableSize, tableBytesMax],
  [settingId.maxFrameSize, 16_384],
]);

/**
 * Faults fail a call with the error of a member that is shutting down. The text must stay exact,
 * because the Go client maps it to `ErrStopped`.
 */
const stopped: Failure = failures.serverStopped;

/** The names of the errors that are thrown when a peer violates the protocol. */
const ofPeers: ReadonlySet<string> = new Set(['ConnectionError', 'HpackError']);

/** An HTTP/2 frame. Its payload is the range of `bytes` from `start` to `end`. */
type Frame = {
  readonly type: number;
  readonly flags: number;
  readonly id: number;
  readonly bytes: Buffer;
  readonly begin: number;
  readonly end: number;
};

export class Http2Link {
  readonly #pair: Pair;
  readonly #run: EtcdRun;
  readonly #disguise: Disguise;
  readonly #fromClient = new HeaderBlocks();
  readonly #fromMember = new HeaderBlocks();
  /** Outgoing frames, which `#flush` writes in one batch. */
  #toClient: Uint8Array[] = [];
  #toMember: Uint8Array[] = [];
  readonly #streams = new Map<number, GrpcStream>();
  /**
   * Bytes that rewriting added to the member's responses. They are deducted from the client's
   * window updates, because the member never sent them.
   */
  #unasked = 0;
  /** Whether to close the connection after the next flush. */
  #isStopping = false;
  /**
   * Whether the member's first frame has arrived. No other frame may reach the client before it
   * (RFC 9113, 3.4).
   */
  #hasPreface = false;

  constructor(pair: Pair, run: EtcdRun, disguise: Disguise) {
    this.#pair = pair;
    this.#run = run;
    this.#disguise = disguise;
    const client = new FrameReader(
      () => this.#toMember.push(clientPreface),
      (type, flags, id, bytes, begin, end) =>
        this.#clientSends({ type, flags, id, bytes, begin, end }),
    );
    const member = new FrameReader(
      () => undefined,
      (type, flags, id, bytes, begin, end) => {
        this.#memberSends({ type, flags, id, bytes, begin, end });
        this.#hasPreface = true;
      },
    );
    member.isOpen = true;
    pair.client.on('data', (chunk: Buffer) => this.#read(client, chunk));
    pair.member.on('data', (chunk: Buffer) => this.#read(member, chunk));
  }

  /** Fails all open calls and closes the connection, like a member that is shutting down. */
  stop(): void {
    this.#toClient.push(goAway());
    for (const stream of this.#streams.values()) {
      if (!stream.isOver) stream.ended(undefined);
      this.#end(stream, stopped);
    }
    this.#isStopping = true;
    this.#flush();
  }

  #read(reader: FrameReader, chunk: Buffer): void {
    if (!this.#pair.client.writableEnded) this.#step(() => reader.read(chunk));
  }

  /** Runs `handle` and flushes the frames that it queued. If it throws, destroys the connection. */
  #step(handle: () => void): void {
    try {
      handle();
    } catch (error) {
      // A protocol error is not a bug in the proxy, and a member would close the connection too.
      const isOfPeer =
        error instanceof TooLargeError || (error instanceof Error && ofPeers.has(error.name));
      if (!isOfPeer) this.#run.broke(error);
      this.#pair.destroy();
      return;
    }
    this.#flush();
  }

  #flush(): void {
    const { client, member } = this.#pair;
    if (this.#toMember.length > 0) this.#pair.send(member, joined(this.#toMember));
    this.#toMember = [];
    if (!this.#hasPreface) return;
    if (this.#toClient.length > 0) this.#pair.send(client, joined(this.#toClient));
    this.#toClient = [];
    if (this.#isStopping) this.#pair.end();
  }

  #clientSends(frame: Frame): void {
    const { type, flags, id } = frame;
    const stream = this.#streams.get(id);
    if (type === frameType.headers || type === frameType.continuation) {
      const block = this.#fromClient.read(id, flags, wholeOf(frame), headersOf(frame));
      if (block !== undefined) this.#clientHeaders(block, stream);
    } else if (type === frameType.settings) {
      this.#fromMember.isTableLowered ||= lowersTable(frame);
      this.#toMember.push(limited(frame));
    } else if (type === frameType.windowUpdate && id === 0 && frame.end - frame.begin === 4) {
      this.#widen(frame);
    } else if (stream === undefined) {
      this.#toMember.push(wholeOf(frame));
    } else if (type === frameType.data) {
      this.#clientData(frame, stream);
    } else if (!stream.isOver) {
      this.#toMember.push(wholeOf(frame));
      if (type === frameType.reset) this.#giveUp(stream);
    }
  }

  /** The client has canceled the call. */
  #giveUp(stream: GrpcStream): void {
    stream.ended(undefined);
    this.#forget(stream);
  }

  /** Removes a stream that either side has ended. A fault may still be holding its request. */
  #forget(stream: GrpcStream): void {
    stream.isOver = true;
    this.#streams.delete(stream.id);
  }

  #clientHeaders(block: Block, known: GrpcStream | undefined): void {
    if (known === undefined) {
      const name = rpcOfPath.get(valueOf(block, ':path') ?? '');
      if (name !== undefined) this.#streams.set(block.id, this.#streamOf(name, block));
    } else {
      known.isHalfClosed ||= block.endsStream;
    }
    if (known?.waiting === undefined && known?.isOver !== true) {
      this.#toMember.push(...this.#fromClient.pass(block));
    } else {
      const frames = this.#fromClient.keepBack(block);
      known.waiting?.push(() => {
        if (!known.isOver) this.#toMember.push(...frames);
      });
    }
  }

  #streamOf(name: RpcName, block: Block): GrpcStream {
    const token = valueOf(block, 'token') ?? valueOf(block, 'authorization');
    const wantsLeader = valueOf(block, 'hasleader') === 'true';
    const asker = { token, connection: this.#pair, isPooled: false, wantsLeader };
    const contentType = valueOf(block, 'content-type') ?? 'application/grpc';
    return new GrpcStream(block.id, name, callOf(name, this.#run, asker), contentType);
  }

  #clientData(frame: Frame, stream: GrpcStream): void {
    stream.isHalfClosed ||= (frame.flags & frameFlag.endStream) !== 0;
    if (stream.isOver) {
      this.#creditClient(frame);
    } else if (stream.waiting !== undefined) {
      stream.waiting.push(() => this.#clientData(frame, stream));
    } else {
      const verdict = stream.request(dataOf(frame));
      if (verdict === undefined) this.#toMember.push(wholeOf(frame));
      else this.#failRequest(frame, stream, verdict);
    }
  }

  /** Injects a fault into the request that `frame` completes. */
  #failRequest(frame: Frame, stream: GrpcStream, { kind, ready, error }: Verdict): void {
    if (kind === 'answer-lost' && rpcs[stream.name].streams === 'none') {
      stream.isLosing = true;
      this.#toMember.push(wholeOf(frame));
    } else if (ready !== undefined) {
      const waiting = (stream.waiting = [] as (() => void)[]);
      const goOn = (): void => {
        stream.waiting = undefined;
        if (error !== undefined) this.#end(stream, error);
        if (stream.isOver) this.#creditClient(frame);
        else this.#toMember.push(wholeOf(frame));
        for (const takeUp of waiting) takeUp();
      };
      void ready.then(() => this.#step(goOn));
    } else {
      this.#creditClient(frame);
      this.#end(stream, error ?? stopped);
    }
  }

  #memberSends(frame: Frame): void {
    const { type, flags, id } = frame;
    const stream = this.#streams.get(id);
    if (type === frameType.headers || type === frameType.continuation) {
      const block = this.#fromMember.read(id, flags, wholeOf(frame), headersOf(frame));
      if (block === undefined) return;
      if (stream === undefined) this.#toClient.push(...this.#fromMember.pass(block));
      else this.#memberHeaders(block, stream);
    } else if (type === frameType.settings) {
      this.#fromClient.isTableLowered ||= lowersTable(frame);
      if (this.#hasPreface) this.#toClient.push(limited(frame));
      else this.#toClient.unshift(limited(frame));
    } else if (stream === undefined) {
      this.#toClient.push(wholeOf(frame));
    } else if (type === frameType.data) {
      this.#memberData(frame, stream);
    } else if (type === frameType.reset && !stream.isOver) {
      stream.ended(undefined);
      if (stream.isLosing) {
        this.#end(stream, stopped);
      } else {
        this.#toClient.push(wholeOf(frame));
        this.#forget(stream);
      }
    } else if (!stream.isOver) {
      this.#toClient.push(wholeOf(frame));
    }
  }

  #memberHeaders(block: Block, stream: GrpcStream): void {
    if (stream.isOver || stream.isLosing) this.#fromMember.keepBack(block);
    if (stream.isOver) return;
    if (block.endsStream) {
      const code = Number(valueOf(block, 'grpc-status') ?? 2);
      const message = valueOf(block, 'grpc-message') ?? '';
      stream.ended(code, readable(() => decodeURIComponent(message)) ?? message);
    }
    if (stream.isLosing) {
      if (block.endsStream) this.#end(stream, stopped);
      return;
    }
    stream.hasHead = true;
    this.#toClient.push(...this.#fromMember.pass(block));
    if (block.endsStream) this.#forget(stream);
  }

  #memberData(frame: Frame, stream: GrpcStream): void {
    if (stream.isOver) {
      this.#creditMember(frame);
      return;
    }
    const verdict = stream.response(dataOf(frame));
    if (stream.isLosing) {
      this.#creditMember(frame);
      this.#toMember.push(credit(frame.id, frame));
    } else if (verdict !== undefined) {
      this.#creditMember(frame);
      this.#end(stream, stopped, verdict.ready);
    } else {
      const changed = disguised(stream.name, frame.flags, frame.id, dataOf(frame), this.#disguise);
      this.#toClient.push(changed ?? wholeOf(frame));
      if (changed !== undefined) this.#balance(changed.length - wholeOf(frame).length);
    }
  }

  /** Sends the client `failure` instead of the rest of the response, and cancels the call on the member. */
  #end(stream: GrpcStream, failure: Failure, ready?: Promise<unknown>): void {
    if (stream.isOver) return;
    stream.isOver = true;
    this.#toMember.push(uint32Frame(frameType.reset, stream.id, http2Error.cancel));
    const tell = (): void => {
      const { code, message } = failure;
      const frame = stream.hasHead
        ? errorTrailersFrame(code, message)
        : trailersOnlyFrame(stream.contentType, code, message);
      writeStreamId(frame, 0, stream.id);
      this.#toClient.push(...this.#fromMember.own(frame));
      if (stream.isHalfClosed) return;
      this.#toClient.push(uint32Frame(frameType.reset, stream.id, http2Error.none));
    };
    if (ready === undefined) tell();
    else void ready.then(() => this.#step(tell));
  }

  /** Returns the flow-control credit for a dropped DATA frame to its sender. */
  #creditClient(frame: Frame): void {
    if (frame.end > frame.begin) this.#toClient.push(credit(0, frame));
  }

  #creditMember(frame: Frame): void {
    if (frame.end > frame.begin) this.#toMember.push(credit(0, frame));
  }

  /** Corrects flow control after a rewritten frame has grown by `addedBytes`, which may be negative. */
  #balance(more: number): void {
    if (more < 0) this.#toMember.push(uint32Frame(frameType.windowUpdate, 0, -more));
    else this.#unasked += more;
  }

  /** Forwards the client's connection-level WINDOW_UPDATE, minus the bytes that the proxy added. */
  #widen(frame: Frame): void {
    const bytes = frame.bytes.readUInt32BE(frame.begin);
    const unasked = Math.min(bytes, this.#unasked);
    this.#unasked -= unasked;
    if (unasked === 0) this.#toMember.push(wholeOf(frame));
    else if (bytes > unasked) {
      this.#toMember.push(uint32Frame(frameType.windowUpdate, 0, bytes - unasked));
    }
  }
}

/**
 * The frame names the highest possible stream ID, so that no client treats a call as unprocessed
 * and retries it automatically.
 */
function goAway(): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(2 ** 31 - 1);
  return buildFrame(frameType.goAway, 0, 0, Buffer.concat([head, Buffer.from(injectedMark)]));
}

function wholeOf({ bytes, begin, end }: Frame): Buffer {
  return bytes.subarray(begin - frameHeadBytes, end);
}

function dataOf({ flags, bytes, begin, end }: Frame): Buffer {
  const data = stripPadding(flags, bytes, begin, end);
  return bytes.subarray(data.begin, data.end);
}

/** Returns the header block fragment of a frame, without the priority fields. */
function headersOf(frame: Frame): Buffer {
  if (frame.type === frameType.continuation) return dataOf({ ...frame, flags: 0 });
  const part = dataOf(frame);
  return (frame.flags & frameFlag.priority) === 0 ? part : part.subarray(5);
}

function lowersTable({ bytes, begin, end }: Frame): boolean {
  for (let at = begin; at + 6 <= end; at += 6) {
    const isTable = bytes.readUInt16BE(at) === settingId.headerTableSize;
    if (isTable && bytes.readUInt32BE(at + 2) < tableBytesMax) return true;
  }
  return false;
}

function limited(frame: Frame): Buffer {
  const copy = Buffer.from(wholeOf(frame));
  for (let at = frameHeadBytes; at + 6 <= copy.length; at += 6) {
    const limit = limits.get(copy.readUInt16BE(at));
    if (limit !== undefined) copy.writeUInt32BE(Math.min(limit, copy.readUInt32BE(at + 2)), at + 2);
  }
  return copy;
}

function credit(id: number, { begin, end }: Frame): Buffer {
  return uint32Frame(frameType.windowUpdate, id, end - begin);
}

function joined(frames: readonly Uint8Array[]): Uint8Array {
  const [first] = frames;
  return frames.length === 1 && first !== undefined ? first : Buffer.concat(frames);
}
