// HTTP/2 frames and header blocks, for proxies between a client and a server.
export { FrameReader, clientPreface } from './frame-reader.js';
export type { FrameHandler } from './frame-reader.js';
export {
  frameFlag,
  frameHeadBytes,
  frameOf,
  frameType,
  http2Error,
  numberFrame,
  setting,
  withoutPadding,
  writeFrameHead,
  writeStreamId,
} from './frames.js';
export { failureFrame, headerFrames, refusalFrame } from './answers.js';
export { HpackDecoder } from './hpack/decoder.js';
