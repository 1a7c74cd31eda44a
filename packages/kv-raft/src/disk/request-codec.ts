// Encodes client commands as log entry data. The header holds the request ID, which lets every
// member detect a command that was proposed twice.
//
//   header   u8 kind · f64 session · u64 sequence · u64 low-water mark
//   set, create, update, compareAndSwap
//            u8 flags · f64 expiration · f64 prevIndex · text path · text prevValue · value (rest)
//   delete, compareAndDelete
//            u8 flags · f64 prevIndex · text path · text prevValue
//   expire   f64 now
//   barrier  nothing
//   v3       u8 v3 command type · command (rest), read only by the v3 state machine
//   text     u32 length in bytes · UTF-8
import { CodedError } from '@corral/kit';
import type { Command } from '@corral/v2-store';
import { readUint64, writeUint64 } from './entry-codec.js';

/**
 * Identifies a request. `session` identifies the member process that proposed it, and changes on
 * restart. `sequence` numbers the requests of that session.
 */
export type RequestId = {
  readonly session: number;
  readonly sequence: number;
  /** The low-water mark. Every request of this session with a lower sequence number has received its response. */
  readonly low: number;
};

/** A v2 command, or a barrier, which is a no-op that only marks a position in the log. */
export type V2Request = Command | { readonly kind: 'barrier' };

/** An encoded v3 command, which only the v3 state machine interprets. `type` fits in one byte. */
export type V3Command = { readonly type: number; readonly bytes: Uint8Array };

export type Request = V2Request | ({ readonly kind: 'v3' } & V3Command);

export class RequestCodecError extends CodedError<'E_REQUEST_BYTES'> {}

const kinds = [
  'barrier',
  'set',
  'create',
  'update',
  'compareAndSwap',
  'delete',
  'compareAndDelete',
  'expire',
  'v3',
] as const;

const setKind = kinds.indexOf('set');
const v3Kind = kinds.indexOf('v3');
const headerBytes = 25;
const flagDir = 1;
const flagRefresh = 2;
const flagUnique = 4;
const flagRecursive = 8;
const flagExpiration = 16;
const flagPrevValue = 32;

export function encodeRequest(id: RequestId, request: Request): Buffer {
  switch (request.kind) {
    case 'barrier':
      return allocateRequest(id, request.kind, 0);
    case 'expire': {
      const bytes = allocateRequest(id, request.kind, 8);
      bytes.writeDoubleBE(request.now, headerBytes);
      return bytes;
    }
    case 'v3': {
      const bytes = allocateRequest(id, request.kind, 1 + request.bytes.length);
      bytes.writeUInt8(request.type, headerBytes);
      bytes.set(request.bytes, headerBytes + 1);
      return bytes;
    }
    case 'set':
    case 'create':
    case 'update':
    case 'compareAndSwap':
      return encodeWrite(id, request);
    case 'delete':
    case 'compareAndDelete':
      return encodeDelete(id, request);
    default:
      return request satisfies never;
  }
}

/** Reads the ID of an encoded request without decoding the rest. */
export function readRequestId(data: Uint8Array): RequestId {
  const bytes = asBuffer(data);
  if (bytes.length < headerBytes) throw unreadableError(bytes);
  return {
    session: bytes.readDoubleBE(1),
    sequence: readUint64(bytes, 9),
    low: readUint64(bytes, 17),
  };
}

/**
 * Whether `data` is a decodable request. The leader checks this before appending another member's
 * proposal, because an entry that cannot be applied would halt every member permanently.
 */
export function isValidRequest(data: Uint8Array): boolean {
  const bytes = asBuffer(data);
  try {
    readRequestId(bytes);
    const kind = readKind(bytes);
    if (kind === 'barrier') return true;
    if (kind === 'expire') return bytes.length === headerBytes + 8;
    if (kind === 'v3') return bytes.length > headerBytes;
    const isDelete = kind === 'delete' || kind === 'compareAndDelete';
    textEnd(bytes, textEnd(bytes, headerBytes + (isDelete ? 9 : 17)));
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the key path if `data` is a `set` command for a key under `dir`, and otherwise undefined.
 * Does not decode the rest of the command.
 */
export function readSetPathUnder(data: Uint8Array, dir: string): string | undefined {
  const start = headerBytes + 21;
  if (data[0] !== setKind) return undefined;
  const bytes = asBuffer(data);
  const isUnderDir = bytes.toString('latin1', start, start + dir.length + 1) === `${dir}/`;
  return isUnderDir ? bytes.toString('utf8', start, textEnd(bytes, start - 4)) : undefined;
}

export function isV3Command(data: Uint8Array): boolean {
  return data[0] === v3Kind;
}

/** Extracts the v3 command from an entry's data. Its `bytes` are a view into `data`. */
export function decodeV3Command(data: Uint8Array): V3Command {
  const type = data[headerBytes];
  if (!isV3Command(data) || type === undefined) throw unreadableError(asBuffer(data));
  return { type, bytes: data.subarray(headerBytes + 1) };
}

/** Decodes the v2 request in an entry's data. Throws RequestCodecError for anything else. */
export function decodeRequest(data: Uint8Array): V2Request {
  const bytes = asBuffer(data);
  const kind = readKind(bytes);
  if (kind === 'v3') throw unreadableError(bytes);
  try {
    if (kind === 'barrier') return { kind };
    if (kind === 'expire') return { kind, now: bytes.readDoubleBE(headerBytes) };
    if (kind === 'delete' || kind === 'compareAndDelete') return decodeDelete(kind, bytes);
    return decodeWrite(kind, bytes);
  } catch (error) {
    throw new RequestCodecError('E_REQUEST_BYTES', 'a log entry contains no readable command', {
      cause: error,
    });
  }
}

type WriteCommand = Extract<Command, { readonly value: string }>;
type DeleteCommand = Extract<Command, { readonly kind: 'delete' | 'compareAndDelete' }>;

function encodeWrite(id: RequestId, command: WriteCommand): Buffer {
  const prevValue = command.kind === 'compareAndSwap' ? command.prevValue : undefined;
  const pathBytes = Buffer.byteLength(command.path);
  const prevBytes = prevValue === undefined ? 0 : Buffer.byteLength(prevValue);
  const valueBytes = Buffer.byteLength(command.value);
  const bytes = allocateRequest(id, command.kind, 25 + pathBytes + prevBytes + valueBytes);
  const flags =
    (command.dir ? flagDir : 0) |
    (command.refresh ? flagRefresh : 0) |
    (command.kind === 'create' && command.unique ? flagUnique : 0) |
    (command.expiration === undefined ? 0 : flagExpiration) |
    (prevValue === undefined ? 0 : flagPrevValue);
  bytes.writeUInt8(flags, headerBytes);
  bytes.writeDoubleBE(command.expiration ?? 0, headerBytes + 1);
  bytes.writeDoubleBE(command.kind === 'compareAndSwap' ? command.prevIndex : 0, headerBytes + 9);
  let offset = writeText(bytes, command.path, pathBytes, headerBytes + 17);
  offset = writeText(bytes, prevValue ?? '', prevBytes, offset);
  bytes.write(command.value, offset, 'utf8');
  return bytes;
}

function decodeWrite(kind: WriteCommand['kind'], bytes: Buffer): Command {
  const flags = bytes.readUInt8(headerBytes);
  const expiration =
    (flags & flagExpiration) === 0 ? undefined : bytes.readDoubleBE(headerBytes + 1);
  const prevIndex = bytes.readDoubleBE(headerBytes + 9);
  const pathEnd = textEnd(bytes, headerBytes + 17);
  const path = bytes.toString('utf8', headerBytes + 21, pathEnd);
  const prevEnd = textEnd(bytes, pathEnd);
  const value = bytes.toString('utf8', prevEnd);
  const dir = (flags & flagDir) !== 0;
  const refresh = (flags & flagRefresh) !== 0;
  switch (kind) {
    case 'create': {
      const unique = (flags & flagUnique) !== 0;
      return { kind, path, value, dir, expiration, refresh, unique };
    }
    case 'compareAndSwap': {
      const hasPrev = (flags & flagPrevValue) !== 0;
      const prevValue = hasPrev ? bytes.toString('utf8', pathEnd + 4, prevEnd) : undefined;
      return { kind, path, value, dir, expiration, refresh, prevValue, prevIndex };
    }
    case 'set':
    case 'update':
      return { kind, path, value, dir, expiration, refresh };
    default:
      return kind satisfies never;
  }
}

function encodeDelete(id: RequestId, command: DeleteCommand): Buffer {
  const compare = command.kind === 'compareAndDelete' ? command : undefined;
  const prevValue = compare?.prevValue;
  const pathBytes = Buffer.byteLength(command.path);
  const prevBytes = prevValue === undefined ? 0 : Buffer.byteLength(prevValue);
  const bytes = allocateRequest(id, command.kind, 17 + pathBytes + prevBytes);
  const flags =
    (command.kind === 'delete' && command.dir ? flagDir : 0) |
    (command.kind === 'delete' && command.recursive ? flagRecursive : 0) |
    (prevValue === undefined ? 0 : flagPrevValue);
  bytes.writeUInt8(flags, headerBytes);
  bytes.writeDoubleBE(compare?.prevIndex ?? 0, headerBytes + 1);
  const offset = writeText(bytes, command.path, pathBytes, headerBytes + 9);
  writeText(bytes, prevValue ?? '', prevBytes, offset);
  return bytes;
}

function decodeDelete(kind: DeleteCommand['kind'], bytes: Buffer): Command {
  const flags = bytes.readUInt8(headerBytes);
  const prevIndex = bytes.readDoubleBE(headerBytes + 1);
  const pathEnd = textEnd(bytes, headerBytes + 9);
  const path = bytes.toString('utf8', headerBytes + 13, pathEnd);
  const prevEnd = textEnd(bytes, pathEnd);
  if (kind === 'delete') {
    return { kind, path, dir: (flags & flagDir) !== 0, recursive: (flags & flagRecursive) !== 0 };
  }
  const hasPrev = (flags & flagPrevValue) !== 0;
  const prevValue = hasPrev ? bytes.toString('utf8', pathEnd + 4, prevEnd) : undefined;
  return { kind, path, prevValue, prevIndex };
}

function readKind(bytes: Buffer): (typeof kinds)[number] {
  if (bytes.length < headerBytes) throw unreadableError(bytes);
  const kind = kinds[bytes.readUInt8(0)];
  if (kind === undefined) throw unreadableError(bytes);
  return kind;
}

function allocateRequest(id: RequestId, kind: (typeof kinds)[number], bodyBytes: number): Buffer {
  const bytes = Buffer.allocUnsafe(headerBytes + bodyBytes);
  bytes.writeUInt8(kinds.indexOf(kind), 0);
  bytes.writeDoubleBE(id.session, 1);
  writeUint64(bytes, id.sequence, 9);
  writeUint64(bytes, id.low, 17);
  return bytes;
}

function writeText(bytes: Buffer, text: string, length: number, offset: number): number {
  bytes.writeUInt32BE(length, offset);
  bytes.write(text, offset + 4, 'utf8');
  return offset + 4 + length;
}

function textEnd(bytes: Buffer, offset: number): number {
  const end = offset + 4 + bytes.readUInt32BE(offset);
  if (end > bytes.length) throw unreadableError(bytes);
  return end;
}

function asBuffer(data: Uint8Array): Buffer {
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

function unreadableError(bytes: Buffer): RequestCodecError {
  return new RequestCodecError('E_REQUEST_BYTES', 'a log entry contains no readable command', {
    details: { bytes: bytes.length },
  });
}
