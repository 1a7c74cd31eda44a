// The keys, revisions, leases, users and roles of etcd v3 as pure, synchronous state machines.

// Requests and responses, as defined by etcd's protocol
export type {
  Compare,
  DeleteRangeRequest,
  DeleteRangeResponse,
  Event,
  HeaderResponse,
  KeyValue,
  LeaseGrantRequest,
  LeaseGrantResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from './requests/requests.js';

// Users and roles
export { PermissionChecker } from './auth/permission-checker.js';
export { AuthStore, rootName } from './auth/auth-store.js';
export { anonymous } from './auth/records.js';
export type { Requester, AuthData, AuthError, Permission, Role, User } from './auth/records.js';

// The state machine
export { MvccStore } from './mvcc-store.js';
export type { SnapshotInProgress } from './mvcc-store.js';
export type { Lease } from './keyspace/lease-table.js';
export type { WatchOptions } from './watch/watch-filter.js';
export type { WatchReadResult, Watcher } from './watch/watch-hub.js';
export { MvccSnapshotError, errorResult } from './requests/errors.js';
export type { MvccError, Result } from './requests/errors.js';

// Request validation that does not depend on the store
export {
  checkDeleteRange,
  checkLeaseGrant,
  checkPut,
  checkRange,
  checkTxn,
  checkWatch,
} from './checks.js';
export { isReadOnly, isSerializable } from './keyspace/transaction.js';
export type { HashKvResponse } from './requests/requests.js';
