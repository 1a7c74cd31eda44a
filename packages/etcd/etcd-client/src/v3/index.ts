// The v3 client. It has its own entry point, so that programs that use only v2 do not load it.

export { Etcd3Client } from './etcd3-client.js';
export type {
  WithMetadata,
  MutationOptions,
  ListOptions,
  ListResult,
  Lock,
  ReadOptions,
} from './etcd3-client.js';
export type { Bytes, KeyValue, Range } from './bytes.js';
export type { CallOptions } from '../sender.js';
export type { CallResult, Etcd3Options, RequestOf, ResponseOf } from './caller.js';
export type { Condition, Operation, OperationResult, Transaction } from './transaction.js';
export type { WatchEvent, WatchOptions } from './watch.js';
export type { Lease } from './lease.js';
export { Etcd3ApiError } from './errors.js';
