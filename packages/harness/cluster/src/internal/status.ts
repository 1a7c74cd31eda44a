// The part of `@corral/cluster/status` that only Corral's other packages use. It may change in any release.
export { formatNodeList, formatNodeRanges, unfoldedRowsMax } from '../model/status/node-names.js';
export { reportProblems, summarizeProblems } from '../model/status/problems.js';
export { currentRole, hasProblem, isCentral } from '../model/status/status.js';
export {
  foldUserUnits,
  formatUserUnitState,
  groupUserUnits,
  labelInstances,
  summarizeUserUnits,
} from '../model/status/user-units.js';
export { summarizeUnconfirmed } from '../model/status/problems.js';
export { isUnchecked } from '../model/status/status.js';
