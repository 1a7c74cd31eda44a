// Names that earlier releases of `@corral/search` exported.
export {
  /** @deprecated Use `runSearch`. */
  runSearch as searchWhole,
} from './search.js';
export type {
  /** @deprecated Use `TestRun`. */
  TestRun as Attempt,
  /** @deprecated Use `OutputLine`. */
  OutputLine as Said,
} from './runs/test-run.js';
export type {
  /** @deprecated Use `TestEnvironment`. */
  TestEnvironment as Stage,
  /** @deprecated Use `DefaultPort`. */
  DefaultPort as UsualPort,
} from './runs/test-environment.js';
export {
  /** @deprecated Use `formatFaultId`. */
  formatFaultId as idOf,
  /** @deprecated Use `parseFaultId`. */
  parseFaultId as readId,
} from './runs/fault-id.js';
export {
  /** @deprecated Use `getVerdict`. */
  getVerdict as verdictOf,
} from './findings/verdict.js';
export {
  /** @deprecated Use `toReportObject`. */
  toReportObject as objectOf,
} from './report/json.js';
