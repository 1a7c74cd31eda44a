// Names that earlier releases of `@corral/grpc/messages` exported.
export {
  /** @deprecated Use `frameMessage`. */
  frameMessage as framed,
  /** @deprecated Use `MessageSplitter`. */
  MessageSplitter as Messages,
} from '../messages.js';
