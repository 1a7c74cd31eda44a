// Names that earlier releases of `@corral/trials/faults` exported.
export {
  /** @deprecated Use `getClusterFaultTexts`. */
  getClusterFaultTexts as wholeFaultOf,
  /** @deprecated Use `getUnsupportedReason`. */
  getUnsupportedReason as whyNot,
  /** @deprecated Use `getAffectedNodes`. */
  getAffectedNodes as nodesOf,
  /** @deprecated Use `getFaultParameters`. */
  getFaultParameters as measuresOf,
  /** @deprecated Use `getPartitionSides`. */
  getPartitionSides as sidesOf,
  /** @deprecated Use `DirectedLink`. */
  type DirectedLink as LinkName,
  /** @deprecated Use `clientEndpoint`. */
  clientEndpoint as client,
  /** @deprecated Use `faultParameters`. */
  faultParameters as measures,
  /** @deprecated Use `clusterFaults`. */
  clusterFaults as wholeFaults,
  /** @deprecated Use `clusterFaultKinds`. */
  clusterFaultKinds as wholeFaultKinds,
  /** @deprecated Use `PartitionSides`. */
  type PartitionSides as Sides,
} from '../faults.js';
