// Finds the injected faults that an application does not survive.
export { runSearch } from './search.js';
export type { TestRun, OutputLine, StoredKey } from './runs/test-run.js';
export type { Shard } from './state/shard.js';
export { outputBytesMax } from './runners/files.js';
export { templateRunner } from './runners/template.js';
export { rejectSnapshotUpdate } from './execution/output-guard.js';
export type { Inspector, Invocation } from './runners/runner.js';
export type {
  CommandResult,
  RunOptions,
  RunSplitter,
  TestEnvironment,
  DefaultPort,
  Hold,
} from './runs/test-environment.js';
export { holdFileVariable, keptOutputLines } from './runners/runner.js';
export { formatFaultId, parseFaultId } from './runs/fault-id.js';
export type { Protocol } from './state/protocol.js';
export { etcdProtocol } from './etcd/protocol.js';
export type { Findings } from './findings/findings.js';
export { getVerdict } from './findings/verdict.js';
export type { Verdict } from './findings/verdict.js';
export { readAccepted, withAccepted, writeAccepted } from './findings/accepted.js';
export { renderFindings } from './report/text.js';
export { toReportObject } from './report/json.js';
export { writeJunit } from './report/junit.js';
export { writeFindingsPage } from './report/page/page.js';
export { OutputTail } from './runs/output-tail.js';
