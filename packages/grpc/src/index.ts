// A gRPC server on raw sockets: HTTP/2 frames, header compression, calls and streams.
export { GrpcError, grpcStatus } from './api/status.js';
export { checkSendLength } from './api/send-limit.js';
export { serveGrpc } from './serve.js';
export type {
  Call,
  LazyMessage,
  Metadata,
  Method,
  MethodsByPath,
  StreamCall,
  StreamMethod,
  UnaryMethod,
} from './api/methods.js';
export type {
  CallObserver,
  GrpcConnection,
  GrpcOptions,
  HttpResponse,
  HttpHandler,
  HttpRequest,
} from './api/options.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `checkSendLength`. */
  checkSendLength as refusalOfLength,
} from './api/send-limit.js';
export type {
  /** @deprecated Use `HttpResponse`. */
  HttpResponse as HttpAnswer,
} from './api/options.js';
export type {
  /** @deprecated Use `LazyMessage`. */
  LazyMessage as LongMessage,
  /** @deprecated Use `MethodsByPath`. */
  MethodsByPath as Services,
} from './api/methods.js';
