// A gRPC server on raw sockets: HTTP/2 frames, header compression, calls and streams.
export { GrpcError, grpcStatus } from './status.js';
export { refusalOfLength } from './sent-limit.js';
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
  HttpAnswer,
  HttpHandler,
  HttpRequest,
} from './options.js';
