// The part of `@corral/cluster/forecast` that only Corral's other packages use. It may change in any release.
export { readCloudConfig } from '../model/plan/cloud-config.js';
export { isCloudConfigTarget, slotOf, targetRole } from '../model/plan/node-slots.js';
export type {
  CloudConfigFile,
  CloudConfigTarget,
  ClusterSpec,
  NodePlan,
} from '../model/plan/cluster-plan.js';
