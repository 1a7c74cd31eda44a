// Exports the HTTP/2 frame and header utilities for use by proxies.
export { FrameReader, clientPreface } from './framing/frame-reader.js';
export {
  frameFlag,
  frameHeadBytes,
  buildFrame,
  frameType,
  http2Error,
  uint32Frame,
  settingId,
  stripPadding,
  writeStreamId,
} from './framing/frames.js';
export { errorTrailersFrame, headerFrames, trailersOnlyFrame } from './framing/response-frames.js';
export { HpackDecoder } from './hpack/decoder.js';
