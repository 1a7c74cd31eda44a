// The package's public exports.

export { EtcdClient } from './etcd-client.js';
export type { CallOptions, EtcdClientOptions } from './client.js';
export type { EtcdNode, KeyResponse } from './answers.js';
export type { DeleteOptions, GetOptions, SetOptions } from './keys.js';
export type { WatchOptions } from './watch.js';
export type { MemberInfo } from './members.js';
export type { Permissions, RoleInfo, UserInfo } from './auth.js';
export { ClientError, EtcdApiError, isEtcdError, isUnmetCondition } from './errors.js';
export type { ClientErrorCode } from './errors.js';
export { defaultEndpoints, readEndpointList } from './endpoints.js';
export { Connections } from './request.js';
export type { Exchange, HttpAnswer, HttpFailure, HttpRequest, HttpResult } from './request.js';
export { isUnknownPath, whyWithoutV2 } from './api-rules.js';
// Cluster membership as served on the peer port.
export { fetchCluster, parseMembers, renderMembers } from './peer-info.js';
export type { RemoteCluster, RemoteMember } from './peer-info.js';
