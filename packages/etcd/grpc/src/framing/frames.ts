// HTTP/2 constants, and builders for the frames that a server sends (RFC 9113, section 6).

export const frameType = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const frameFlag = {
  endStream: 1,
  ack: 1,
  endHeaders: 4,
  padded: 8,
  priority: 0x20,
} as const;

export const http2Error = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  cancel: 8,
  compression: 9,
  enhanceYourCalm: 11,
} as const;

export const settingId = {
  headerTableSize: 1,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const frameHeadBytes = 9;
/**
 * The largest frame payload that is sent or accepted. Every HTTP/2 peer supports this size, and
 * short frames let streams interleave.
 */
export const frameBytesMax = 16_384;
export const windowMax = 2 ** 31 - 1;
/** The initial window of a connection, and of a stream unless SETTINGS changes it. */
export const defaultWindowSize = 65_535;

/** The peer violated a connection-level rule. The connection closes with this error code. */
export class ConnectionError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.name = 'ConnectionError';
    this.code = code;
  }
}

export function protocolError(message: string): ConnectionError {
  return new ConnectionError(http2Error.protocol, message);
}

/** Returns the start (`begin`) and `end` offsets of a DATA or HEADERS payload, excluding any padding. */
export function stripPadding(
  flags: number,
  bytes: Buffer,
  start: number,
  end: number,
): { begin: number; end: number } {
  if ((flags & frameFlag.padded) === 0) return { begin: start, end };
  const length = start < end ? (bytes[start] ?? 0) : 0;
  if (start + 1 + length > end) throw protocolError('more padding than payload');
  return { begin: start + 1, end: end - length };
}

/** A stream's frame may be built with ID 0, because `Sender.sendStreamFrame` fills in the real ID. */
export function buildFrame(type: number, flags: number, id: number, payload: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(frameHeadBytes + payload.length);
  writeFrameHead(frame, 0, payload.length, type, flags, id);
  frame.set(payload, frameHeadBytes);
  return frame;
}

export function writeFrameHead(
  bytes: Buffer,
  offset: number,
  length: number,
  type: number,
  flags: number,
  id: number,
): void {
  bytes[offset] = length >>> 16;
  bytes[offset + 1] = length >>> 8;
  bytes[offset + 2] = length;
  bytes[offset + 3] = type;
  bytes[offset + 4] = flags;
  writeStreamId(bytes, offset, id);
}

export function writeStreamId(bytes: Buffer, offset: number, id: number): void {
  bytes[offset + 5] = id >>> 24;
  bytes[offset + 6] = id >>> 16;
  bytes[offset + 7] = id >>> 8;
  bytes[offset + 8] = id;
}

export function settingsFrame(values: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.alloc(values.length * 6);
  for (const [index, [id, value]] of values.entries()) {
    payload.writeUInt16BE(id, index * 6);
    payload.writeUInt32BE(value, index * 6 + 2);
  }
  return buildFrame(frameType.settings, 0, 0, payload);
}

export function goAwayFrame(lastId: number, code: number, text: string): Buffer {
  const payload = Buffer.alloc(8 + Buffer.byteLength(text));
  payload.writeUInt32BE(lastId, 0);
  payload.writeUInt32BE(code, 4);
  payload.write(text, 8);
  return buildFrame(frameType.goAway, 0, 0, payload);
}

/** Builds an RST_STREAM or WINDOW_UPDATE frame, whose payload is one 32-bit number. */
export function uint32Frame(type: number, id: number, value: number): Buffer {
  const payload = Buffer.allocUnsafe(4);
  payload.writeUInt32BE(value, 0);
  return buildFrame(type, 0, id, payload);
}
