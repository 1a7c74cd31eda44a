// Names that earlier releases of `@corral/witness/kubernetes` exported.
export {
  /** @deprecated Use `KubernetesFaultProxy`. */
  KubernetesFaultProxy as KubernetesWitness,
  /** @deprecated Use `OpenProxyPort`. */
  type OpenProxyPort as OpenFront,
} from './fault-proxy.js';
export {
  /** @deprecated Use `bypassHelp`. */
  bypassHelp as bypass,
} from './bypass-help.js';
export {
  /** @deprecated Use `frontProxyFlags`. */
  frontProxyFlags as trustingFlags,
} from './connections/api-server-client.js';
export {
  /** @deprecated Use `unavailableStatus`. */
  unavailableStatus as unavailable,
} from './connections/statuses.js';
export {
  /** @deprecated Use `selectFaults`. */
  selectFaults as casesOf,
  /** @deprecated Use `isSenderAmbiguous`. */
  isSenderAmbiguous as isInDoubt,
} from './requests/select-faults.js';
export {
  /** @deprecated Use `isTestRequest`. */
  isTestRequest as isOfTest,
  /** @deprecated Use `inferRoles`. */
  inferRoles as rolesOf,
} from './requests/roles.js';
export {
  /** @deprecated Use `KubernetesRequestRecord`. */
  type KubernetesRequestRecord as KubernetesSeen,
  /** @deprecated Use `isBackgroundResource`. */
  isBackgroundResource as isAside,
} from './requests/request-record.js';
export {
  /** @deprecated Use `findFaultEnd`. */
  findFaultEnd as faultEndIn,
  /** @deprecated Use `isInformerRequest`. */
  isInformerRequest as isOfInformer,
  /** @deprecated Use `findTestWrites`. */
  findTestWrites as testWritesIn,
  /** @deprecated Use `findWatchesEnd`. */
  findWatchesEnd as watchesEndIn,
} from './requests/timeline.js';
export {
  /** @deprecated Use `findFreePort`. */
  findFreePort as freePort,
} from '../host/ports.js';
