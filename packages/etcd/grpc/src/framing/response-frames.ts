// Builds the HEADERS frames of responses.
import { frameBytesMax, frameFlag, buildFrame, frameType } from './frames.js';
import { encodeFields } from '../hpack/encoder.js';

const defaultContentType = 'application/grpc';

/** Returns the HEADERS frame that precedes the first message. */
export function responseHeadersFrame(contentType: string): Buffer {
  return contentType === defaultContentType ? defaultHeadersFrame : buildHeadersFrame(contentType);
}

export const okTrailersFrame = endStreamFrame([['grpc-status', '0']]);

/** Returns the trailers that end a call with an error after its headers have been sent. */
export function errorTrailersFrame(code: number, message: string): Buffer {
  return endStreamFrame(statusFields(code, message));
}

/** Returns a Trailers-Only response, for a call that fails before its first message. */
export function trailersOnlyFrame(
  contentType: string,
  code: number,
  message: string,
  httpStatus = 200,
): Buffer {
  return endStreamFrame([
    [':status', String(httpStatus)],
    ['content-type', contentType],
    ...statusFields(code, message),
  ]);
}

/** Encodes the headers of a non-gRPC response as a HEADERS frame, plus CONTINUATION frames if they are long. */
export function headerFrames(fields: Iterable<Field>): readonly Buffer[] {
  const block = encodeFields(fields);
  const frames: Buffer[] = [];
  for (let offset = 0; offset === 0 || offset < block.length; offset += frameBytesMax) {
    const type = offset === 0 ? frameType.headers : frameType.continuation;
    const flags = offset + frameBytesMax < block.length ? 0 : frameFlag.endHeaders;
    frames.push(buildFrame(type, flags, 0, block.subarray(offset, offset + frameBytesMax)));
  }
  return frames;
}

type Field = readonly [name: string, value: string];

const defaultHeadersFrame = buildHeadersFrame(defaultContentType);

function buildHeadersFrame(contentType: string): Buffer {
  const block = encodeFields([
    [':status', '200'],
    ['content-type', contentType],
  ]);
  return buildFrame(frameType.headers, frameFlag.endHeaders, 0, block);
}

function endStreamFrame(fields: readonly Field[]): Buffer {
  const flags = frameFlag.endHeaders | frameFlag.endStream;
  return buildFrame(frameType.headers, flags, 0, encodeFields(fields));
}

function statusFields(code: number, message: string): readonly Field[] {
  return [
    ['grpc-status', String(code)],
    ['grpc-message', encodeStatusMessage(message)],
  ];
}

/**
 * Percent-encodes `%` and all bytes outside printable ASCII. The message is truncated to 4,000
 * bytes so that it fits in one frame.
 */
function encodeStatusMessage(message: string): string {
  if (/^[ -$&-~]{0,4000}$/.test(message)) return message;
  const bytes = Buffer.from(message).subarray(0, 4_000).toString('latin1');
  return bytes.replace(/[^ -$&-~]/g, (byte) => {
    const hex = byte.charCodeAt(0).toString(16).toUpperCase();
    return `%${hex.padStart(2, '0')}`;
  });
}
