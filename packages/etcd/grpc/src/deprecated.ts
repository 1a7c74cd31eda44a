// Names that earlier releases of `@corral/grpc` exported.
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
