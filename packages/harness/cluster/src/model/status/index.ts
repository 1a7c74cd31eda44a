// Functions that interpret a cluster's status. They are pure and use no Node APIs, so they also run
// in a browser.
export { alarmAdvice, alarmNames, clearAlarmCommands } from './alarms.js';
export { reportDisks } from './disks.js';
export { countReachable, explainAbsent, explainMissing, nameFlag } from './missing-nodes.js';
export {
  commitIndexOf,
  currentRole,
  hasProblem,
  isCentral,
  isUnchecked,
  membersOf,
} from './status.js';
export { describeVerdict } from './verdict.js';
export { formatNodeList, formatNodeRanges, unfoldedRowsMax } from './node-names.js';
export { reportProblems, summarizeUnconfirmed } from './problems.js';
export {
  foldUserUnits,
  formatUserUnitState,
  groupUserUnits,
  labelInstances,
  summarizeUserUnits,
} from './user-units.js';
export { findServiceUnit, formatServiceState, summarizeServices } from './services.js';
