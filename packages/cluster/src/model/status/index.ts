// Functions that interpret a cluster's status. They are pure and use no Node APIs, so they also run
// in a browser.
export { alarmAdvice, alarmNames, clearAlarms, describeAlarms } from './alarms.js';
export { age, explainAbsent, explainMissing, nameFlag } from './missing.js';
export type { MissingNode, QuorumView } from './missing.js';
export { committedOf, leaderOf, votersOf } from './status.js';
export { describeVerdict } from './verdict.js';
export type { Verdict, VerdictView } from './verdict.js';
