// The frames of HTTP/2 (RFC 9113, section 6) that a server sends, and the numbers of all.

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

export const setting = {
  headerTableSize: 1,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const frameHeadBytes = 9;
/** Every peer takes frames of this size, and no larger ones are needed: short ones let streams take turns. */
export const frameBytesMax = 16_384;
export const windowMax = 2 ** 31 - 1;
/** The window of a connection, and of a stream where SETTINGS say nothing else. */
export const windowAtStart = 65_535;

/** The peer broke a rule that holds for the whole connection, which ends with this code. */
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

/** Where the payload of DATA and HEADERS lies that has a padding, if `flags` say so. */
export function withoutPadding(
  flags: number,
  bytes: Buffer,
  begin: number,
  end: number,
): { begin: number; end: number } {
  if ((flags & frameFlag.padded) === 0) return { begin, end };
  const length = begin < end ? (bytes[begin] ?? 0) : 0;
  if (begin + 1 + length > end) throw protocolError('more padding than payload');
  return { begin: begin + 1, end: end - length };
}

/** A whole frame. Those of streams may have id 0 here: `Sender.frame` puts the right one in. */
export function frameOf(type: number, flags: number, id: number, payload: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(frameHeadBytes + payload.length);
  writeFrameHead(frame, 0, payload.length, type, flags, id);
  frame.set(payload, frameHeadBytes);
  return frame;
}

/** Writes the nine bytes that every frame begins with. */
export function writeFrameHead(
  bytes: Buffer,
  at: number,
  length: number,
  type: number,
  flags: number,
  id: number,
): void {
  bytes[at] = length >>> 16;
  bytes[at + 1] = length >>> 8;
  bytes[at + 2] = length;
  bytes[at + 3] = type;
  bytes[at + 4] = flags;
  writeStreamId(bytes, at, id);
}

/** Puts the id of a stream into the frame that begins at `offset`. */
export function writeStreamId(bytes: Buffer, at: number, id: number): void {
  bytes[at + 5] = id >>> 24;
  bytes[at + 6] = id >>> 16;
  bytes[at + 7] = id >>> 8;
  bytes[at + 8] = id;
}

export function settingsFrame(values: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.alloc(values.length * 6);
  for (const [index, [id, value]] of values.entries()) {
    payload.writeUInt16BE(id, index * 6);
    payload.writeUInt32BE(value, index * 6 + 2);
  }
  return frameOf(frameType.settings, 0, 0, payload);
}

export function goAwayFrame(lastId: number, code: number, text: string): Buffer {
  const payload = Buffer.alloc(8 + Buffer.byteLength(text));
  payload.writeUInt32BE(lastId, 0);
  payload.writeUInt32BE(code, 4);
  payload.write(text, 8);
  return frameOf(frameType.goAway, 0, 0, payload);
}

/** RST_STREAM and WINDOW_UPDATE: one number of 32 bits. */
export function numberFrame(type: number, id: number, value: number): Buffer {
  const payload = Buffer.allocUnsafe(4);
  payload.writeUInt32BE(value, 0);
  return frameOf(type, 0, id, payload);
}
