// Names that earlier releases of `@corral/etcd-client` exported.
export {
  /** @deprecated Use `parseEndpointList`. */
  parseEndpointList as readEndpointList,
} from './endpoints.js';
export {
  /** @deprecated Use `HttpResponse`. */
  type HttpResponse as HttpAnswer,
  /** @deprecated Use `HttpTransport`. */
  HttpTransport as Connections,
  /** @deprecated Use `Transport`. */
  type Transport as Exchange,
} from './http-transport.js';
export {
  /** @deprecated Use `explainMissingV2`. */
  explainMissingV2 as whyWithoutV2,
} from './api-rules.js';
