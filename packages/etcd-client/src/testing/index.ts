// Raw clients for tests of servers: one endpoint, no retries, and responses as they are on the wire.
export { sendRawRequest, readResponse, openRawRequest } from './raw-request.js';
export type { RawResponse, RawRequest } from './raw-request.js';
export { CallFailure, V3Client, V3Stream } from './v3-client.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `readResponse`. */
  readResponse as finish,
  /** @deprecated Use `RawResponse`. */
  type RawResponse as Answer,
  /** @deprecated Use `RawRequest`. */
  type RawRequest as Asked,
} from './raw-request.js';
export {
  /** @deprecated Use `sendRawRequest`. */
  sendRawRequest as exchange,
  /** @deprecated Use `openRawRequest`. */
  openRawRequest as open,
} from './raw-request.js';
