// The messages of etcd's v3 API: their protobuf and JSON encodings, error codes and error messages.

// Message types and their field tables
export { MessageType } from './wire/message-type.js';
export type { Empty, MessageOf, Sparse } from './wire/message-type.js';
export type { LongMessage } from './wire/parts.js';
export { WireError, readDelimitedFields } from './wire/reader.js';
export { bool, id, inner, int, list, protoNameOf, text, uid, uint } from './wire/field.js';
export type { Field, MessageTable } from './wire/field.js';

// Keys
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

// Watches
export { watchCreateRequest, watchRequest, watchResponse } from './messages/watch.js';
export type { WatchCreateRequest, WatchRequest, WatchResponse } from './messages/watch.js';

// Leases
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

// Locks and elections. Their message types are reached through `rpcs`.
export type { LeaderKey, LeaderResponse } from './messages/locks.js';

// Members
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

// Maintenance, users and roles. Their message types are reached through `rpcs`.
export { permission } from './messages/auth.js';
export type { AuthStatusResponse, AuthenticateRequest, Permission } from './messages/auth.js';
export type {
  AlarmMember,
  AlarmRequest,
  AlarmResponse,
  SnapshotResponse,
  StatusResponse,
} from './messages/maintenance.js';

// Internal messages, which only members use
export {
  decodeAuthData,
  encodeAuthData,
  internalAuthenticateRequest,
  requestHeader,
} from './messages/internal.js';

// Calls
export { rpcsByGatewayPath, rpcs } from './messages/rpcs.js';
export type { Rpc, RpcName, Streams } from './messages/rpcs.js';

// Errors
export { failures } from './messages/errors.js';
export type { Failure, FailureName } from './messages/errors.js';

// The JSON encoding of the gateway
export { writeJsonInParts, writeJsonResultInParts } from './json/chunks.js';
export { JsonError } from './json/cursor.js';
export { readJson, readJsonMessages, readJsonResult } from './json/read.js';
export { JsonValueScanner } from './json/value-scanner.js';
export type { JsonMessageDecoder } from './json/read.js';
export {
  httpStatusOf,
  writeJson,
  writeJsonFailure,
  writeJsonResult,
  writeJsonStreamFailure,
} from './json/write.js';

// etcd's database file, as used in snapshots
export { DatabaseError } from './database/layout.js';
export { DatabaseFile } from './database/write.js';
export type { DatabaseContent } from './database/write.js';
export { DatabaseReader, declaredDatabaseSize } from './database/read.js';
export { RevisionError, hashHistory, summarizeDatabase } from './database/summary.js';
export type { HistoryHash, DatabaseSummary } from './database/summary.js';
export type { DatabaseReaderOptions } from './database/read.js';
export { formatMemberJson } from './database/records.js';
export type {
  DatabaseProgress,
  StoredLease,
  StoredMember,
  StoredRevision,
} from './database/records.js';
