// The keys, revisions, leases, users and roles of etcd v3 as pure, synchronous state machines.

// Requests and responses, as defined by etcd's protocol
export type {
  AlarmMember,
  AlarmRequest,
  AlarmResponse,
  Bytes,
  CompactionRequest,
  Compare,
  DeleteRangeRequest,
  DeleteRangeResponse,
  Event,
  HashKvRequest,
  HashKvResponse,
  Header,
  HeaderResponse,
  KeyValue,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from './requests/requests.js';

// Users and roles
export { PermissionChecker } from './auth/permission-checker.js';
export { AuthStore, rootName } from './auth/auth-store.js';
export { anonymous } from './auth/records.js';
export type {
  Requester,
  AuthData,
  AuthError,
  Permission,
  AccessType,
  Role,
  User,
} from './auth/records.js';

// The state machine
export { MvccStore } from './mvcc-store.js';
export type { SnapshotInProgress } from './mvcc-store.js';
export type { Lease } from './keyspace/lease-table.js';
export type { WatchOptions } from './watch/watch-filter.js';
export type { WatchListener, WatchReadResult, Watcher } from './watch/watch-hub.js';
export { MvccSnapshotError, errorResult } from './requests/errors.js';
export type { MvccError, ErrorResult, Result } from './requests/errors.js';

// Request validation that does not depend on the store
export {
  checkDeleteRange,
  checkLeaseGrant,
  checkPut,
  checkRange,
  checkTxn,
  checkWatch,
  leaseTtlMax,
} from './checks.js';
export { isReadOnly, isSerializable } from './keyspace/transaction.js';
