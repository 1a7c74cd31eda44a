// A gRPC server on raw sockets: HTTP/2 frames, header compression, calls and streams.
export { GrpcError, grpcStatus } from './status.js';
export { checkSendLength } from './sent-limit.js';
export { serveGrpc } from './serve.js';
export type {
  Call,
  LongMessage,
  Metadata,
  Method,
  Services,
  StreamCall,
  StreamMethod,
  UnaryMethod,
} from './methods.js';
export type {
  CallObserver,
  GrpcConnection,
  GrpcOptions,
  HttpResponse,
  HttpHandler,
  HttpRequest,
} from './options.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `checkSendLength`. */
  checkSendLength as refusalOfLength,
} from './sent-limit.js';
export type {
  /** @deprecated Use `HttpResponse`. */
  HttpResponse as HttpAnswer,
} from './options.js';
