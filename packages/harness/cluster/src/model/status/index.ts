// Functions that interpret a cluster's status. They are pure and use no Node APIs, so they also run
// in a browser.
export { alarmAdvice, alarmNames, clearAlarmCommands, describeAlarms } from './alarms.js';
export { reportDisks } from './disks.js';
export { formatAge, explainAbsent, explainMissing, nameFlag } from './missing-nodes.js';
export type { MissingNode, QuorumView } from './missing-nodes.js';
export { commitIndexOf, leaderOf, membersOf, votersOf } from './status.js';
export { describeVerdict } from './verdict.js';
export type { Verdict, VerdictView } from './verdict.js';
