// The calls of etcd's v3 API, with their gRPC paths, JSON gateway paths and message types.
import type { MessageType } from '../wire/message-type.js';
import * as auth from './auth.js';
import * as cluster from './cluster.js';
import * as kv from './key-value.js';
import * as lease from './lease.js';
import * as locks from './locks.js';
import * as maintenance from './maintenance.js';
import * as watch from './watch.js';

export type Rpc<Request extends object, Response extends object> = {
  /** The gRPC path, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The gateway paths, such as `/v3/kv/range` and `/v3beta/kv/range`. */
  readonly gatewayPaths: readonly string[];
  readonly request: MessageType<Request>;
  readonly response: MessageType<Response>;
  readonly streams: Streams;
};

export type Streams = 'none' | 'server' | 'both';

export const rpcs = {
  range: rpc('KV/Range', 'kv/range', kv.rangeRequest, kv.rangeResponse),
  put: rpc('KV/Put', 'kv/put', kv.putRequest, kv.putResponse),
  deleteRange: rpc(
    'KV/DeleteRange',
    'kv/deleterange',
    kv.deleteRangeRequest,
    kv.deleteRangeResponse,
  ),
  txn: rpc('KV/Txn', 'kv/txn', kv.txnRequest, kv.txnResponse),
  compact: rpc('KV/Compact', 'kv/compaction', kv.compactionRequest, kv.compactionResponse),

  watch: rpc('Watch/Watch', 'watch', watch.watchRequest, watch.watchResponse, 'both'),

  leaseGrant: rpc(
    'Lease/LeaseGrant',
    'lease/grant',
    lease.leaseGrantRequest,
    lease.leaseGrantResponse,
  ),
  leaseRevoke: rpc(
    'Lease/LeaseRevoke',
    'lease/revoke kv/lease/revoke',
    lease.leaseRevokeRequest,
    lease.leaseRevokeResponse,
  ),
  leaseKeepAlive: rpc(
    'Lease/LeaseKeepAlive',
    'lease/keepalive',
    lease.leaseKeepAliveRequest,
    lease.leaseKeepAliveResponse,
    'both',
  ),
  leaseTimeToLive: rpc(
    'Lease/LeaseTimeToLive',
    'lease/timetolive kv/lease/timetolive',
    lease.leaseTimeToLiveRequest,
    lease.leaseTimeToLiveResponse,
  ),
  leaseLeases: rpc(
    'Lease/LeaseLeases',
    'lease/leases kv/lease/leases',
    lease.leaseLeasesRequest,
    lease.leaseLeasesResponse,
  ),

  memberList: rpc(
    'Cluster/MemberList',
    'cluster/member/list',
    cluster.memberListRequest,
    cluster.memberListResponse,
  ),
  memberAdd: rpc(
    'Cluster/MemberAdd',
    'cluster/member/add',
    cluster.memberAddRequest,
    cluster.memberAddResponse,
  ),
  memberRemove: rpc(
    'Cluster/MemberRemove',
    'cluster/member/remove',
    cluster.memberRemoveRequest,
    cluster.memberRemoveResponse,
  ),
  memberUpdate: rpc(
    'Cluster/MemberUpdate',
    'cluster/member/update',
    cluster.memberUpdateRequest,
    cluster.memberUpdateResponse,
  ),
  memberPromote: rpc(
    'Cluster/MemberPromote',
    'cluster/member/promote',
    cluster.memberPromoteRequest,
    cluster.memberPromoteResponse,
  ),

  status: rpc(
    'Maintenance/Status',
    'maintenance/status',
    maintenance.statusRequest,
    maintenance.statusResponse,
  ),
  alarm: rpc(
    'Maintenance/Alarm',
    'maintenance/alarm',
    maintenance.alarmRequest,
    maintenance.alarmResponse,
  ),
  moveLeader: rpc(
    'Maintenance/MoveLeader',
    'maintenance/transfer-leadership',
    maintenance.moveLeaderRequest,
    maintenance.moveLeaderResponse,
  ),
  hash: rpc(
    'Maintenance/Hash',
    'maintenance/hash',
    maintenance.hashRequest,
    maintenance.hashResponse,
  ),
  hashKv: rpc(
    'Maintenance/HashKV',
    'maintenance/hashkv',
    maintenance.hashKvRequest,
    maintenance.hashKvResponse,
  ),
  snapshot: rpc(
    'Maintenance/Snapshot',
    'maintenance/snapshot',
    maintenance.snapshotRequest,
    maintenance.snapshotResponse,
    'server',
  ),
  defragment: rpc(
    'Maintenance/Defragment',
    'maintenance/defragment',
    maintenance.defragmentRequest,
    maintenance.defragmentResponse,
  ),
  downgrade: rpc(
    'Maintenance/Downgrade',
    'maintenance/downgrade',
    maintenance.downgradeRequest,
    maintenance.downgradeResponse,
  ),

  authenticate: rpc(
    'Auth/Authenticate',
    'auth/authenticate',
    auth.authenticateRequest,
    auth.authenticateResponse,
  ),
  authStatus: rpc(
    'Auth/AuthStatus',
    'auth/status',
    auth.authStatusRequest,
    auth.authStatusResponse,
  ),
  authEnable: rpc(
    'Auth/AuthEnable',
    'auth/enable',
    auth.authEnableRequest,
    auth.authEnableResponse,
  ),
  authDisable: rpc(
    'Auth/AuthDisable',
    'auth/disable',
    auth.authDisableRequest,
    auth.authDisableResponse,
  ),
  userAdd: rpc('Auth/UserAdd', 'auth/user/add', auth.userAddRequest, auth.userAddResponse),
  userGet: rpc('Auth/UserGet', 'auth/user/get', auth.userGetRequest, auth.userGetResponse),
  userList: rpc('Auth/UserList', 'auth/user/list', auth.userListRequest, auth.userListResponse),
  userDelete: rpc(
    'Auth/UserDelete',
    'auth/user/delete',
    auth.userDeleteRequest,
    auth.userDeleteResponse,
  ),
  userChangePassword: rpc(
    'Auth/UserChangePassword',
    'auth/user/changepw',
    auth.userChangePasswordRequest,
    auth.userChangePasswordResponse,
  ),
  userGrantRole: rpc(
    'Auth/UserGrantRole',
    'auth/user/grant',
    auth.userGrantRoleRequest,
    auth.userGrantRoleResponse,
  ),
  userRevokeRole: rpc(
    'Auth/UserRevokeRole',
    'auth/user/revoke',
    auth.userRevokeRoleRequest,
    auth.userRevokeRoleResponse,
  ),
  roleAdd: rpc('Auth/RoleAdd', 'auth/role/add', auth.roleAddRequest, auth.roleAddResponse),
  roleGet: rpc('Auth/RoleGet', 'auth/role/get', auth.roleGetRequest, auth.roleGetResponse),
  roleList: rpc('Auth/RoleList', 'auth/role/list', auth.roleListRequest, auth.roleListResponse),
  roleDelete: rpc(
    'Auth/RoleDelete',
    'auth/role/delete',
    auth.roleDeleteRequest,
    auth.roleDeleteResponse,
  ),
  roleGrantPermission: rpc(
    'Auth/RoleGrantPermission',
    'auth/role/grant',
    auth.roleGrantPermissionRequest,
    auth.roleGrantPermissionResponse,
  ),
  roleRevokePermission: rpc(
    'Auth/RoleRevokePermission',
    'auth/role/revoke',
    auth.roleRevokePermissionRequest,
    auth.roleRevokePermissionResponse,
  ),

  lock: rpc('v3lockpb.Lock/Lock', 'lock/lock', locks.lockRequest, locks.lockResponse),
  unlock: rpc('v3lockpb.Lock/Unlock', 'lock/unlock', locks.unlockRequest, locks.unlockResponse),

  campaign: rpc(
    'v3electionpb.Election/Campaign',
    'election/campaign',
    locks.campaignRequest,
    locks.campaignResponse,
  ),
  proclaim: rpc(
    'v3electionpb.Election/Proclaim',
    'election/proclaim',
    locks.proclaimRequest,
    locks.proclaimResponse,
  ),
  leader: rpc(
    'v3electionpb.Election/Leader',
    'election/leader',
    locks.leaderRequest,
    locks.leaderResponse,
  ),
  observe: rpc(
    'v3electionpb.Election/Observe',
    'election/observe',
    locks.leaderRequest,
    locks.leaderResponse,
    'server',
  ),
  resign: rpc(
    'v3electionpb.Election/Resign',
    'election/resign',
    locks.resignRequest,
    locks.resignResponse,
  ),
} as const;

export type RpcName = keyof typeof rpcs;

export const rpcsByGatewayPath: ReadonlyMap<string, RpcName> = new Map(
  (Object.keys(rpcs) as RpcName[]).flatMap((name) =>
    rpcs[name].gatewayPaths.map((path) => [path, name] as const),
  ),
);

/** `method` may omit the package if it is etcdserverpb, and `gatewayPaths` is a space-separated list. */
function rpc<Request extends object, Response extends object>(
  method: string,
  gatewayPaths: string,
  request: MessageType<Request>,
  response: MessageType<Response>,
  streams: Streams = 'none',
): Rpc<Request, Response> {
  return {
    path: method.includes('.') ? `/${method}` : `/etcdserverpb.${method}`,
    gatewayPaths: gatewayPaths.split(' ').flatMap((path) => [`/v3/${path}`, `/v3beta/${path}`]),
    request,
    response,
    streams,
  };
}
