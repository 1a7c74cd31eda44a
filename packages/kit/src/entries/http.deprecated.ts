// Names that earlier releases of `@corral/kit/http` exported.
export {
  /** @deprecated Use `sendHttpRequest`. */
  sendHttpRequest as httpExchange,
  /** @deprecated Use `HttpResponse`. */
  type HttpResponse as HttpAnswer,
} from '../net/http.js';
