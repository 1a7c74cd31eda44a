// The names that other packages may use.

// runs of a command
export { searchWhole } from './whole-search.js';
export type { Attempt, Said } from './runs/attempt.js';
export type { Shard } from './plan/shard.js';
export { outputBytesMax } from './runners/files.js';
export { templateRunner } from './runners/template.js';
export type { Inspector, Invocation } from './runners/runner.js';
export type { RunOptions, Stage, UsualPort } from './runs/stage.js';
export type { Outcome } from './runs/examine.js';
export { idOf, readId } from './runs/failure-id.js';
// what the command speaks
export type { Protocol } from './runs/protocol.js';
export { etcdProtocol } from './etcd/protocol.js';
// what the runs have shown
export type { Finding, Findings } from './findings/findings.js';
export { verdictOf } from './findings/verdict.js';
export type { Verdict } from './findings/verdict.js';
export { readAccepted, withAccepted, writeAccepted } from './findings/accepted.js';
// for people and programs
export { renderFindings } from './report/report.js';
export { objectOf } from './report/object.js';
export { writeJunit } from './report/junit.js';
export { writeFindingsPage } from './report/page/page.js';
