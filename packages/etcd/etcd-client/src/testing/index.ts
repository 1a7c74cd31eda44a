// Raw clients for tests of servers: one endpoint, no retries, and responses as they are on the wire.
export { sendRawRequest, readResponse, openRawRequest } from './raw-request.js';
export type { RawResponse, RawRequest } from './raw-request.js';
export { CallFailure, V3Client, V3Stream } from './v3-client.js';
