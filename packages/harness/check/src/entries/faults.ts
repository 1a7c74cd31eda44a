// The entry point `@corral/check/faults`.
export {
  blockedLinks,
  blockingKinds,
  clientEndpoint,
  clusterFaultKinds,
  clusterFaults,
  faultParameters,
  getAffectedNodes,
  getClusterFaultTexts,
  getFaultParameters,
  getPartitionSides,
  getUnsupportedReason,
  isLinkKind,
  isNodeKind,
  linkFaultKinds,
  linkFaults,
  linksAmong,
  linksBetween,
  nodeFaultKinds,
  nodeFaults,
} from '../faults.js';
export type {
  DirectedLink,
  Fault,
  FaultKind,
  FaultRecord,
  FaultSpec,
  LinkFault,
  LinkFaultKind,
  NodeFaultKind,
  PartitionSides,
} from '../faults.js';
export * from './faults.deprecated.js';
