// Names that earlier releases of `@corral/etcd-client/testing` exported.
export {
  /** @deprecated Use `readResponse`. */
  readResponse as finish,
  /** @deprecated Use `RawResponse`. */
  type RawResponse as Answer,
  /** @deprecated Use `RawRequest`. */
  type RawRequest as Asked,
  /** @deprecated Use `sendRawRequest`. */
  sendRawRequest as exchange,
  /** @deprecated Use `openRawRequest`. */
  openRawRequest as open,
} from './raw-request.js';
