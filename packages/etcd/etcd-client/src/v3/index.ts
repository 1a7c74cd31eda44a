// The v3 client. It has its own entry point, so that programs that use only v2 do not load it.

export { Etcd3Client } from './etcd3-client.js';
export type { KeyValue } from './bytes.js';
export type { RequestOf, ResponseOf } from './caller.js';
export type { Condition, Operation } from './transaction.js';
export type { WatchEvent } from './watch.js';
export { Etcd3ApiError } from './errors.js';
