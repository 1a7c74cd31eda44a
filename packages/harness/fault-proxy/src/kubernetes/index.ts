// The fault proxy for Kubernetes API servers. It has a separate entry point, so that etcd users do
// not load it.
export { KubernetesFaultProxy } from './fault-proxy.js';
export { bypassHelp } from './bypass-help.js';
export { frontProxyFlags } from './connections/api-server-client.js';
export { selectFaults, isSenderAmbiguous } from './requests/select-faults.js';
export { isTestRequest, inferRoles } from './requests/roles.js';
export type { Roles } from './requests/roles.js';
export type { ObjectChange } from './requests/object-change.js';
export type { KubernetesRequestRecord } from './requests/request-record.js';
export {
  isBackgroundResource,
  isEnvtestResource,
  isFromDirectCall,
} from './requests/request-record.js';
export {
  findFaultEnd,
  isInformerRequest,
  findTestWrites,
  findWatchesEnd,
} from './requests/timeline.js';
export { settledMs } from './injection/test-pauser.js';
export type { Pause } from './injection/test-pauser.js';
export { findFreePort } from '../host/ports.js';
