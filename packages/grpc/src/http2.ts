// Exports the HTTP/2 frame and header utilities for use by proxies.
export { FrameReader, clientPreface } from './framing/frame-reader.js';
export type { FrameHandler } from './framing/frame-reader.js';
export {
  frameFlag,
  frameHeadBytes,
  buildFrame,
  frameType,
  http2Error,
  uint32Frame,
  settingId,
  stripPadding,
  writeFrameHead,
  writeStreamId,
} from './framing/frames.js';
export { errorTrailersFrame, headerFrames, trailersOnlyFrame } from './framing/response-frames.js';
export { HpackDecoder } from './hpack/decoder.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `buildFrame`. */
  buildFrame as frameOf,
  /** @deprecated Use `uint32Frame`. */
  uint32Frame as numberFrame,
  /** @deprecated Use `settingId`. */
  settingId as setting,
  /** @deprecated Use `stripPadding`. */
  stripPadding as withoutPadding,
} from './framing/frames.js';
export {
  /** @deprecated Use `errorTrailersFrame`. */
  errorTrailersFrame as failureFrame,
  /** @deprecated Use `trailersOnlyFrame`. */
  trailersOnlyFrame as refusalFrame,
} from './framing/response-frames.js';
