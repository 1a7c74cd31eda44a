// Raw clients for tests of servers: one endpoint, no retries, and responses as they are on the wire.
export { exchange, finish, open } from './exchange.js';
export type { Answer, Asked } from './exchange.js';
export { CallFailure, V3Client, V3Stream } from './v3-client.js';
