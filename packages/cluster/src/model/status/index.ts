// A cluster's status for programs that run in a browser: pure functions, nothing of Node.
export { alarmAdvice, alarmNames, clearAlarms, describeAlarms } from './alarms.js';
export { age, explainAbsent, explainMissing, nameFlag } from './missing.js';
export type { MissingNode, QuorumView } from './missing.js';
export { committedOf, leaderOf, votersOf } from './status.js';
export { describeVerdict } from './verdict.js';
export type { Verdict, VerdictView } from './verdict.js';
