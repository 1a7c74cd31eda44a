// The public API of this package.
export { parseUserData } from './check/parse.js';
export { emptyConfig } from './config/decode.js';
export type { ParseOptions, UserData } from './check/parse.js';
export { isRelease, releases } from './config/schema.js';
export type { Release } from './config/schema.js';
export type { CloudConfig, UnitConfig } from './config/cloud-config.js';
export type { Discovery } from './config/discovery.js';
export { etcd2FromEtcd, etcd2Section } from './config/etcd-settings.js';
export { CloudinitError } from './read/errors.js';
export type { CloudinitErrorCode } from './read/errors.js';
export { renderPretty, groupFindings } from './check/findings/findings.js';
export type { Finding } from './check/findings/findings.js';
export { referenceEntries, renderReference } from './check/reference-report.js';
export type { ReferenceEntry } from './check/reference-report.js';
export { allFindings, checkParsed, checkUserData } from './check/check.js';
export type { Check } from './check/check.js';
export { checkReport } from './check/report.js';
export type { CheckReport, CheckedFile, ReportedFinding } from './check/report.js';
export { sarifReport } from './check/sarif.js';
export type { SarifReport } from './check/sarif.js';
export { rules } from './check/findings/rules.js';
export type { Rule, Severity } from './check/findings/rule.js';
export type { RuleId } from './check/findings/rules.js';
export { planCloudConfig } from './apply/plan.js';
export type { Step } from './apply/plan.js';
export { applyPlan } from './apply/apply.js';
export type { ApplyReport } from './apply/apply.js';
export { rootTarget } from './apply/root-target.js';
export type { Target } from './apply/target.js';
/** The unit operations that a target needs. The manager in `@corral/units` implements them. */
export type { UnitSetup as UnitManager } from '@corral/units';
export { substitute, unresolvedNames } from './read/substitute.js';
export { readUserData, userDataBytesMax, userDataText } from './read/user-data.js';
export type { DecodedUserData } from './read/user-data.js';
export type { Note } from './read/unwrap.js';
export type { Addresses } from './read/substitute.js';
export { explainPlan, explainPlanWithContent } from './explain/explain-plan.js';
export type { ExplainedFile, ExplainedStep } from './explain/explain-plan.js';
export { comparePlans } from './explain/compare-plans.js';
export type { PlanChange } from './explain/compare-plans.js';
export { hideSecrets } from './explain/secrets.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `groupFindings`. */
  groupFindings as shownFindings,
} from './check/findings/findings.js';
export type {
  /** @deprecated Use `DecodedUserData`. */
  DecodedUserData as SavedText,
} from './read/user-data.js';
export {
  /** @deprecated Use `explainPlanWithContent`. */
  explainPlanWithContent as explainWritten,
} from './explain/explain-plan.js';
