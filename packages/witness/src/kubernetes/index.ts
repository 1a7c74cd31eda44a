// The fault proxy for Kubernetes API servers. It has a separate entry point, so that etcd users do
// not load it.
export { KubernetesFaultProxy } from './witness.js';
export type { OpenProxyPort } from './witness.js';
export { bypassHelp } from './bypass.js';
export { frontProxyFlags } from './links/api-server.js';
export type { ApiServerAddress } from './links/api-server.js';
export { unavailableStatus } from './links/statuses.js';
export { selectFaults, isSenderAmbiguous } from './names/cases.js';
export { isTestRequest, inferRoles } from './names/roles.js';
export type { Roles } from './names/roles.js';
export type { ObjectChange } from './names/changes.js';
export type { KubernetesRequestRecord } from './names/seen.js';
export { isBackgroundResource } from './names/seen.js';
export { findFaultEnd, isInformerRequest, findTestWrites, findWatchesEnd } from './names/times.js';
export { settledMs } from './run/pauses.js';
export type { Pause } from './run/pauses.js';
export { findFreePort } from '../machine/ports.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `KubernetesFaultProxy`. */
  KubernetesFaultProxy as KubernetesWitness,
  /** @deprecated Use `OpenProxyPort`. */
  type OpenProxyPort as OpenFront,
} from './witness.js';
export {
  /** @deprecated Use `bypassHelp`. */
  bypassHelp as bypass,
} from './bypass.js';
export {
  /** @deprecated Use `frontProxyFlags`. */
  frontProxyFlags as trustingFlags,
} from './links/api-server.js';
export {
  /** @deprecated Use `unavailableStatus`. */
  unavailableStatus as unavailable,
} from './links/statuses.js';
export {
  /** @deprecated Use `selectFaults`. */
  selectFaults as casesOf,
  /** @deprecated Use `isSenderAmbiguous`. */
  isSenderAmbiguous as isInDoubt,
} from './names/cases.js';
export {
  /** @deprecated Use `isTestRequest`. */
  isTestRequest as isOfTest,
  /** @deprecated Use `inferRoles`. */
  inferRoles as rolesOf,
} from './names/roles.js';
export {
  /** @deprecated Use `KubernetesRequestRecord`. */
  type KubernetesRequestRecord as KubernetesSeen,
  /** @deprecated Use `isBackgroundResource`. */
  isBackgroundResource as isAside,
} from './names/seen.js';
export {
  /** @deprecated Use `findFaultEnd`. */
  findFaultEnd as faultEndIn,
  /** @deprecated Use `isInformerRequest`. */
  isInformerRequest as isOfInformer,
  /** @deprecated Use `findTestWrites`. */
  findTestWrites as testWritesIn,
  /** @deprecated Use `findWatchesEnd`. */
  findWatchesEnd as watchesEndIn,
} from './names/times.js';
export {
  /** @deprecated Use `findFreePort`. */
  findFreePort as freePort,
} from '../machine/ports.js';
