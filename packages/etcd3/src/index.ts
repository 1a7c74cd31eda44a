// The messages of etcd's v3 API: protobuf, JSON, error codes and texts.

// one message: `encode`, `decode`, its table of fields
export { MessageType } from './wire/message-type.js';
export type { Empty, MessageOf, Sparse } from './wire/message-type.js';
export type { LongMessage } from './wire/parts.js';
export { WireError, partsOf } from './wire/reader.js';
export { bool, id, inner, int, list, protoNameOf, text, uid, uint } from './wire/field.js';
export type { Field, MessageTable } from './wire/field.js';

// keys
export { responseHeader } from './messages/header.js';
export type { ResponseHeader } from './messages/header.js';
export {
  compactionRequest,
  compactionResponse,
  compare,
  deleteRangeRequest,
  deleteRangeResponse,
  event,
  keyValue,
  putRequest,
  putResponse,
  rangeRequest,
  rangeResponse,
  requestOp,
  responseOp,
  txnRequest,
  txnResponse,
} from './messages/key-value.js';
export type {
  CompactionRequest,
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseOp,
  TxnResponse,
} from './messages/key-value.js';

// watches
export { watchCreateRequest, watchRequest, watchResponse } from './messages/watch.js';
export type { WatchCreateRequest, WatchRequest, WatchResponse } from './messages/watch.js';

// leases
export {
  leaseGrantRequest,
  leaseGrantResponse,
  leaseKeepAliveRequest,
  leaseKeepAliveResponse,
  leaseLeasesRequest,
  leaseLeasesResponse,
  leaseRevokeRequest,
  leaseRevokeResponse,
  leaseTimeToLiveRequest,
  leaseTimeToLiveResponse,
} from './messages/lease.js';
export type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from './messages/lease.js';

// locks and elections; their messages are in `rpcs`
export type { LeaderKey, LeaderResponse } from './messages/locks.js';

// members
export {
  member,
  memberAddRequest,
  memberAddResponse,
  memberListRequest,
  memberListResponse,
  memberPromoteRequest,
  memberPromoteResponse,
  memberRemoveRequest,
  memberRemoveResponse,
  memberUpdateRequest,
  memberUpdateResponse,
} from './messages/cluster.js';
export type {
  Member,
  MemberAddRequest,
  MemberAddResponse,
  MemberListResponse,
  MemberUpdateRequest,
} from './messages/cluster.js';

// maintenance, users and roles; their messages are in `rpcs`
export { permission } from './messages/auth.js';
export type {
  AuthStatusResponse,
  AuthenticateRequest,
  Permission,
  RoleGrantPermissionRequest,
  RoleRevokePermissionRequest,
  UserAddRequest,
  UserChangePasswordRequest,
} from './messages/auth.js';
export type {
  AlarmMember,
  AlarmRequest,
  AlarmResponse,
  HashKvResponse,
  SnapshotResponse,
  StatusResponse,
} from './messages/maintenance.js';

// what only members read
export {
  decodeAuthData,
  encodeAuthData,
  internalAuthenticateRequest,
  requestHeader,
} from './messages/internal.js';

// calls
export { rpcOfGatewayPath, rpcs } from './messages/rpcs.js';
export type { Rpc, RpcName, Streams } from './messages/rpcs.js';

// errors
export { failures } from './messages/errors.js';
export type { Failure, FailureName } from './messages/errors.js';

// JSON, as the gateway takes and gives it
export { writeJsonInParts, writeJsonResultInParts } from './json/parts.js';
export { JsonError } from './json/parse.js';
export { readJson, readJsonMessages, readJsonResult } from './json/read.js';
export { ValueEnd } from './json/value-end.js';
export type { JsonMessages } from './json/read.js';
export {
  httpStatusOf,
  writeJson,
  writeJsonFailure,
  writeJsonResult,
  writeJsonStreamFailure,
} from './json/write.js';

// etcd's database, as snapshots have it
export { DatabaseError } from './database/layout.js';
export { DatabaseFile } from './database/write.js';
export type { DatabaseContent } from './database/write.js';
export { DatabaseReader, declaredDatabaseSize } from './database/read.js';
export { RevisionError, historyHashOf, summaryOf } from './database/figures.js';
export type { HistoryHash, Summary } from './database/figures.js';
export type { DatabaseReaderOptions } from './database/read.js';
export { memberText } from './database/records.js';
export type { Progress, StoredLease, StoredMember, StoredRevision } from './database/records.js';
