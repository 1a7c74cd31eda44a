// The part of `@corral/cluster/status` that only Corral's other packages use. It may change in any release.
export { reportProblems, summarizeProblems } from '../model/status/problems.js';
export { currentRole, hasProblem, isCentral } from '../model/status/status.js';
export {
  foldUserUnits,
  formatNodeList,
  formatNodeRanges,
  formatUserUnitState,
  groupUserUnits,
  labelInstances,
  summarizeUserUnits,
  unfoldedRowsMax,
} from '../model/status/user-units.js';
