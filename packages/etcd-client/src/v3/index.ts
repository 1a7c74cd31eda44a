// The v3 client. It has its own entry point, so that programs that use only v2 do not load it.

export { Etcd3Client } from './etcd3-client.js';
export type {
  Answered,
  ChangeOptions,
  ListOptions,
  Listed,
  Lock,
  ReadOptions,
} from './etcd3-client.js';
export type { Bytes, KeyValue, Range } from './bytes.js';
export type { CallOptions } from '../client.js';
export type { AnswerOf, Etcd3Options, RequestOf } from './caller.js';
export type { Condition, Operation, OperationResult, Transaction } from './transaction.js';
export type { WatchEvent, WatchOptions } from './watch.js';
export type { Lease } from './lease.js';
export { Etcd3ApiError } from './errors.js';
