// The exports for Corral's other packages.

export { EtcdClient } from './etcd-client.js';
export type { CallOptions, EtcdClientOptions } from './sender.js';
export type { EtcdNode, KeyResponse } from './responses.js';
export type { DeleteOptions, GetOptions, SetOptions } from './keys.js';
export type { MemberInfo } from './members.js';
export { ClientError, EtcdApiError, isEtcdError, isUnmetCondition } from './errors.js';
export { defaultEndpoints, parseEndpointList } from './endpoints.js';
export { HttpTransport } from './http-transport.js';
export type {
  Transport,
  HttpResponse,
  HttpFailure,
  HttpRequest,
  HttpResult,
} from './http-transport.js';
export { describeMissingV2, explainMissingV2, isUnknownPath } from './api-rules.js';
// Reads and formats the member list that etcd serves on its peer port.
export { fetchCluster, renderMembers } from './peer-info.js';
export type { RemoteCluster } from './peer-info.js';
export { parseJson } from './responses.js';
