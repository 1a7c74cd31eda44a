// The wire format of peer messages. Raft messages and forwarded client requests (host messages) are
// binary, and the connection implies their sender and recipient. The handshake is JSON, because it
// is rare and must work between different versions.
import type { Entry, Message, NodeId, SnapshotMeta } from '@corral/raft';
import {
  decodeEntries,
  encodeEntries,
  readUint64,
  cacheBlock,
  writeUint64,
} from '../disk/entry-codec.js';
import type { HostMessage } from './transport.js';
import { formatLevel } from '../disk/format-level.js';
import { FrameError } from './frame.js';

/** The type byte of each kind of frame. These values are part of the wire format. */
export const frameType = {
  hello: 1,
  helloResponse: 2,
  ping: 3,
  voteRequest: 10,
  voteReply: 11,
  append: 12,
  appendReply: 13,
  heartbeat: 14,
  heartbeatReply: 15,
  timeoutNow: 16,
  propose: 20,
  proposalRefused: 21,
  proposeChange: 22,
  changeAnswer: 23,
  readIndex: 24,
  readIndexAnswer: 25,
  handOn: 26,
  snapshotChunk: 30,
  snapshotEnd: 31,
  snapshotStored: 32,
} as const;

/** An encoded frame. Its `parts` are written in sequence, without being copied. */
export type EncodedFrame = { readonly type: number; readonly parts: readonly Uint8Array[] };

/** The first frame of a connection, sent by the dialer. */
export type Hello = {
  readonly protocol: 1;
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's `formatLevel`, which says what kinds of log entries it supports. Omitted by v2-only members. */
  readonly level?: number;
  /**
   * True if the sender knows that the recipient has run before. This lets the recipient detect that
   * it has lost its data.
   */
  readonly hasStarted?: boolean;
  /**
   * A random ID of this connection attempt. The sender reports it in `HelloResponse.gaveUp` if it
   * abandons the attempt.
   */
  readonly dial?: number;
  /** Set if the connection is for transferring one snapshot. */
  readonly snapshot?: { readonly term: number; readonly meta: SnapshotMeta };
};

export type HelloResponse =
  /** The connection is accepted. `wallTime` is the responder's clock, in epoch milliseconds. */
  | {
      readonly ok: true;
      readonly wallTime?: number;
      readonly level?: number;
      /** True if the responder knows that the dialer has run before. */
      readonly hasStarted?: boolean;
      /**
       * Set if both sides dialed at once: the ID of the responder's own connection attempt, which
       * it abandoned. The hello of that attempt may still arrive, and must be rejected.
       */
      readonly gaveUp?: number;
    }
  | { readonly ok: false; readonly reason: HelloRejectionReason; readonly message: string };

type HelloRejectionReason =
  | 'protocol'
  | 'cluster-mismatch'
  | 'wrong-addressee'
  | 'removed'
  /** The certificate does not belong to the member named in the hello. */
  | 'certificate'
  /** Too many unknown peers are already connected. */
  | 'crowded'
  /** Both sides dialed at the same time, and the other connection is kept. */
  | 'simultaneous';

/** Builds the `level` field of a handshake. A v2-only member omits it, as older releases do. */
export function encodeLevel(level: number): { readonly level?: number } {
  return level > formatLevel.v2 ? { level } : {};
}

export function decodeLevel({ level }: { readonly level?: unknown }): number {
  return typeof level === 'number' ? level : formatLevel.v2;
}

const emptyBytes = new Uint8Array(0);

export function encodeJson(type: number, value: Hello | HelloResponse): EncodedFrame {
  return { type, parts: [Buffer.from(JSON.stringify(value))] };
}

export function decodeHello(payload: Buffer): Hello {
  const hello = parseJson(payload) as Partial<Hello>;
  if (typeof hello.from !== 'string' || typeof hello.to !== 'string')
    throw malformedFrameError('hello');
  if (typeof hello.clusterId !== 'string') throw malformedFrameError('hello');
  if (hello.snapshot !== undefined && !isSnapshotOffer(hello.snapshot))
    throw malformedFrameError('hello');
  return hello as Hello;
}

function isSnapshotOffer(offer: unknown): boolean {
  const { term, meta } = (offer ?? {}) as Partial<NonNullable<Hello['snapshot']>>;
  const { index, term: metaTerm, voters, learners = [] } = (meta ?? {}) as Partial<SnapshotMeta>;
  const hasValidNumbers = [term, index, metaTerm].every(
    (value) => typeof value === 'number' && Number.isSafeInteger(value) && value >= 0,
  );
  return hasValidNumbers && [voters, learners].every(isIdList);
}

function isIdList(ids: unknown): boolean {
  return Array.isArray(ids) && ids.every((id) => typeof id === 'string');
}

export function decodeHelloResponse(payload: Buffer): HelloResponse {
  const response = parseJson(payload) as Partial<HelloResponse>;
  if (typeof response.ok !== 'boolean') throw malformedFrameError('handshake response');
  return response as HelloResponse;
}

/** Snapshots are sent on separate connections. */
export function encodeMessage(message: Exclude<Message, { kind: 'snapshot' }>): EncodedFrame {
  const { term } = message;
  switch (message.kind) {
    case 'voteRequest': {
      const flags = (message.preVote ? 1 : 0) | (message.transfer ? 2 : 0);
      return encodeNumbers(frameType.voteRequest, [
        term,
        message.lastIndex,
        message.lastTerm,
        flags,
      ]);
    }
    case 'voteReply': {
      const flags = (message.preVote ? 1 : 0) | (message.granted ? 2 : 0);
      return encodeNumbers(frameType.voteReply, [term, flags]);
    }
    case 'append': {
      const head = pack([term, message.prevIndex, message.prevTerm, message.commit]);
      const block = message.entries.length === 0 ? emptyBytes : encodeEntries(message.entries);
      return { type: frameType.append, parts: [head, block] };
    }
    case 'appendReply': {
      const { accepted, index, hintIndex, hintTerm } = message;
      return encodeNumbers(frameType.appendReply, [
        term,
        accepted ? 1 : 0,
        index,
        hintIndex,
        hintTerm,
      ]);
    }
    case 'heartbeat':
      return encodeNumbers(frameType.heartbeat, [term, message.commit, message.readRound]);
    case 'heartbeatReply':
      return encodeNumbers(frameType.heartbeatReply, [term, message.readRound]);
    case 'timeoutNow':
      return encodeNumbers(frameType.timeoutNow, [term]);
    default:
      return message satisfies never;
  }
}

export function encodeHostMessage(message: HostMessage): EncodedFrame {
  switch (message.kind) {
    case 'propose':
    case 'handOn':
      return { type: frameType[message.kind], parts: message.commands.flatMap(lengthPrefixed) };
    case 'proposalRefused': {
      const ids = message.requestIds.map(Number);
      const head = pack([ids.length, ...ids]);
      return { type: frameType.proposalRefused, parts: [head, Buffer.from(message.reason)] };
    }
    case 'proposeChange':
      return {
        type: frameType.proposeChange,
        parts: [pack([message.requestId]), message.change],
      };
    case 'changeAnswer': {
      const error = Buffer.from(JSON.stringify(message.error ?? null));
      return { type: frameType.changeAnswer, parts: [pack([message.requestId]), error] };
    }
    case 'readIndex':
      return encodeNumbers(frameType.readIndex, [message.round]);
    case 'readIndexAnswer':
      return encodeNumbers(
        frameType.readIndexAnswer,
        message.index === undefined ? [message.round] : [message.round, message.index],
      );
    default:
      return message satisfies never;
  }
}

/**
 * Decodes a Raft message, or returns undefined if `type` is another kind of frame. Throws
 * `FrameError` if the payload is malformed.
 */
export function decodeMessage(
  type: number,
  payload: Buffer,
  link: { readonly from: NodeId; readonly to: NodeId },
): Message | undefined {
  switch (type) {
    case frameType.voteRequest: {
      const [term, lastIndex, lastTerm, flags] = unpack(payload, 4);
      const preVote = (flags & 1) !== 0;
      const transfer = (flags & 2) !== 0;
      return { kind: 'voteRequest', ...link, term, lastIndex, lastTerm, preVote, transfer };
    }
    case frameType.voteReply: {
      const [term, flags] = unpack(payload, 2);
      const preVote = (flags & 1) !== 0;
      return { kind: 'voteReply', ...link, term, preVote, granted: (flags & 2) !== 0 };
    }
    case frameType.append: {
      const [term, prevIndex, prevTerm, commit] = unpack(payload.subarray(0, 32), 4);
      const entries = readBlock(payload.subarray(32));
      return { kind: 'append', ...link, term, prevIndex, prevTerm, entries, commit };
    }
    case frameType.appendReply: {
      const [term, accepted, index, hintIndex, hintTerm] = unpack(payload, 5);
      const fields = { accepted: accepted === 1, index, hintIndex, hintTerm };
      return { kind: 'appendReply', ...link, term, ...fields };
    }
    case frameType.heartbeat: {
      const [term, commit, readRound] = unpack(payload, 3);
      return { kind: 'heartbeat', ...link, term, commit, readRound };
    }
    case frameType.heartbeatReply: {
      const [term, readRound] = unpack(payload, 2);
      return { kind: 'heartbeatReply', ...link, term, readRound };
    }
    case frameType.timeoutNow:
      return { kind: 'timeoutNow', ...link, term: unpack(payload, 1)[0] };
    default:
      return undefined;
  }
}

/** Decodes a `HostMessage`, or returns undefined if `type` is another kind of frame. */
export function decodeHostMessage(type: number, payload: Buffer): HostMessage | undefined {
  switch (type) {
    case frameType.propose:
      return { kind: 'propose', commands: readCommands(payload) };
    case frameType.handOn:
      return { kind: 'handOn', commands: readCommands(payload) };
    case frameType.proposalRefused: {
      const count = readUint64(readBytes(payload, 0, 8), 0);
      const requestIds: number[] = [];
      if (8 + 8 * count > payload.length) throw malformedFrameError('proposal rejection');
      for (let i = 0; i < count; i += 1) requestIds.push(readUint64(payload, 8 + 8 * i));
      const reason = payload.toString('utf8', 8 + 8 * count);
      return { kind: 'proposalRefused', requestIds, reason };
    }
    case frameType.proposeChange: {
      const requestId = readUint64(readBytes(payload, 0, 8), 0);
      return { kind: 'proposeChange', requestId, change: Buffer.from(payload.subarray(8)) };
    }
    case frameType.changeAnswer: {
      const requestId = readUint64(readBytes(payload, 0, 8), 0);
      const error = parseJson(payload.subarray(8)) as { code: string; message: string } | null;
      return { kind: 'changeAnswer', requestId, error: error ?? undefined };
    }
    case frameType.readIndex:
      return { kind: 'readIndex', round: unpack(payload, 1)[0] };
    case frameType.readIndexAnswer: {
      if (payload.length === 8) {
        return { kind: 'readIndexAnswer', round: unpack(payload, 1)[0], index: undefined };
      }
      const [round, index] = unpack(payload, 2);
      return { kind: 'readIndexAnswer', round, index };
    }
    default:
      return undefined;
  }
}

function readBlock(bytes: Buffer): readonly Entry[] {
  if (bytes.length === 0) return [];
  // Copy the bytes, because the entries outlive the socket's receive buffer, which is reused and
  // shared with other frames. This copy is later written to the WAL as is.
  const block = Buffer.from(bytes);
  const entries = decodeEntries(block);
  cacheBlock(entries, block);
  return entries;
}

function readCommands(payload: Buffer): readonly Uint8Array[] {
  const commands: Uint8Array[] = [];
  let offset = 0;
  while (offset < payload.length) {
    const length = readBytes(payload, offset, 4).readUInt32BE(0);
    commands.push(Buffer.from(readBytes(payload, offset + 4, length)));
    offset += 4 + length;
  }
  return commands;
}

function lengthPrefixed(data: Uint8Array): readonly Uint8Array[] {
  const head = Buffer.allocUnsafe(4);
  head.writeUInt32BE(data.length, 0);
  return [head, data];
}

function encodeNumbers(type: number, values: readonly number[]): EncodedFrame {
  return { type, parts: [pack(values)] };
}

function pack(values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * 8);
  for (let i = 0; i < values.length; i += 1) writeUint64(bytes, values[i] ?? 0, i * 8);
  return bytes;
}

type UnpackedFields = readonly [number, number, number, number, number];

function unpack(payload: Buffer, count: number): UnpackedFields {
  if (payload.length !== count * 8) throw malformedFrameError('message');
  const field = (i: number): number => (i < count ? readUint64(payload, i * 8) : 0);
  return [field(0), field(1), field(2), field(3), field(4)];
}

function readBytes(payload: Buffer, offset: number, length: number): Buffer {
  if (offset + length > payload.length) throw malformedFrameError('message');
  return payload.subarray(offset, offset + length);
}

function parseJson(payload: Buffer): unknown {
  try {
    return JSON.parse(payload.toString('utf8')) as unknown;
  } catch (error) {
    throw new FrameError('E_PEER_FRAME', 'a frame does not contain valid JSON', { cause: error });
  }
}

function malformedFrameError(subject: string): FrameError {
  return new FrameError('E_PEER_FRAME', `a frame does not contain a well-formed ${subject}`);
}
