// Predicts how a node would handle a cloud-config, without booting a cluster. This entry point has
// few imports, so it loads quickly.
export { dryRunUnits } from './units.js';
export type { DryRunUnit } from '@corral/units';
export { dryRunRole } from './role.js';
export type { RoleDryRun } from './role.js';
export type {
  CloudConfigFile,
  CloudConfigTarget,
  ClusterSpec,
  NodePlan,
  Role,
  RuntimeKind,
} from '../../model/plan/cluster-plan.js';
export { readCloudConfig } from '../../model/plan/cloud-config.js';
export { isCloudConfigTarget, slotOf, targetRole } from '../../model/plan/node-slots.js';
