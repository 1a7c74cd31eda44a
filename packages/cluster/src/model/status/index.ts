// Functions that interpret a cluster's status. They are pure and use no Node APIs, so they also run
// in a browser.
export { alarmAdvice, alarmNames, clearAlarmCommands, describeAlarms } from './alarms.js';
export { reportDisks } from './disks.js';
export { formatAge, explainAbsent, explainMissing, nameFlag } from './missing-nodes.js';
export type { MissingNode, QuorumView } from './missing-nodes.js';
export { reportProblems, summarizeProblems } from './problems.js';
export {
  commitIndexOf,
  currentRole,
  hasProblem,
  isCentral,
  leaderOf,
  membersOf,
  votersOf,
} from './status.js';
export { describeVerdict } from './verdict.js';
export type { Verdict, VerdictView } from './verdict.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `clearAlarmCommands`. */
  clearAlarmCommands as clearAlarms,
} from './alarms.js';
export {
  /** @deprecated Use `formatAge`. */
  formatAge as age,
} from './missing-nodes.js';
export {
  /** @deprecated Use `commitIndexOf`. */
  commitIndexOf as committedOf,
} from './status.js';
