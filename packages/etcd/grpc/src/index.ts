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
