// Functions that interpret a cluster's status. They are pure and use no Node APIs, so they also run
// in a browser.
export { alarmAdvice, alarmNames, clearAlarmCommands, describeAlarms } from './alarms.js';
export { reportDisks } from './disks.js';
export { formatAge, explainAbsent, explainMissing, nameFlag } from './missing-nodes.js';
export type { MissingNode, QuorumView } from './missing-nodes.js';
export {
  commitIndexOf,
  currentRole,
  hasProblem,
  isCentral,
  isUnchecked,
  leaderOf,
  membersOf,
  votersOf,
} from './status.js';
export { describeVerdict } from './verdict.js';
export type { Verdict, VerdictView } from './verdict.js';
export { formatNodeList, formatNodeRanges, unfoldedRowsMax } from './node-names.js';
export { reportProblems, summarizeProblems, summarizeUnconfirmed } from './problems.js';
export {
  foldUserUnits,
  formatUserUnitState,
  groupUserUnits,
  labelInstances,
  summarizeUserUnits,
} from './user-units.js';
