// Names that earlier releases of `@corral/grpc/http2` exported.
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
