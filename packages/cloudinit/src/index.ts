// The public API of this package.
export { parseUserData } from './check/parse.js';
export { emptyConfig } from './config/decode.js';
export type { ParseOptions, UserData } from './check/parse.js';
export { isRelease, releases } from './config/schema.js';
export type { Release } from './config/schema.js';
export type { CloudConfig, UnitConfig } from './config/cloud-config.js';
export type { Discovery } from './config/discovery.js';
export { convertToEtcd2Settings, formatEtcd2Section } from './config/etcd-settings.js';
export { CloudinitError } from './read/errors.js';
export type { CloudinitErrorCode } from './read/errors.js';
export { formatFindingWithExcerpt, groupFindings } from './check/findings/findings.js';
export type { Finding } from './check/findings/findings.js';
export { toLegacyReport, formatLegacyFinding } from './check/legacy-report.js';
export type { LegacyReportEntry } from './check/legacy-report.js';
export { allFindings, checkParsedUserData, checkUserData } from './check/check.js';
export type { CheckResult } from './check/check.js';
export { buildCheckReport } from './check/report.js';
export type { CheckReport, CheckedFile, ReportedFinding } from './check/report.js';
export { buildSarifReport } from './check/sarif.js';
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
export { substituteAddresses, findUnresolvedVariables } from './read/substitute.js';
export { readUserData, userDataBytesMax, userDataText } from './read/user-data.js';
export type { DecodedUserData } from './read/user-data.js';
export type { FormatWarning } from './read/extract-cloud-config.js';
export type { Addresses } from './read/substitute.js';
export { explainPlan, explainPlanWithContent } from './explain/explain-plan.js';
export type { ExplainedFile, ExplainedStep } from './explain/explain-plan.js';
export { comparePlans } from './explain/compare-plans.js';
export type { PlanChange } from './explain/compare-plans.js';
export { redactSecrets } from './explain/secrets.js';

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
export {
  /** @deprecated Use `convertToEtcd2Settings`. */
  convertToEtcd2Settings as etcd2FromEtcd,
  /** @deprecated Use `formatEtcd2Section`. */
  formatEtcd2Section as etcd2Section,
} from './config/etcd-settings.js';
export {
  /** @deprecated Use `formatFindingWithExcerpt`. */
  formatFindingWithExcerpt as renderPretty,
} from './check/findings/findings.js';
export {
  /** @deprecated Use `toLegacyReport`. */
  toLegacyReport as referenceEntries,
  /** @deprecated Use `formatLegacyFinding`. */
  formatLegacyFinding as renderReference,
  /** @deprecated Use `LegacyReportEntry`. */
  type LegacyReportEntry as ReferenceEntry,
} from './check/legacy-report.js';
export {
  /** @deprecated Use `checkParsedUserData`. */
  checkParsedUserData as checkParsed,
  /** @deprecated Use `CheckResult`. */
  type CheckResult as Check,
} from './check/check.js';
export {
  /** @deprecated Use `buildCheckReport`. */
  buildCheckReport as checkReport,
} from './check/report.js';
export {
  /** @deprecated Use `buildSarifReport`. */
  buildSarifReport as sarifReport,
} from './check/sarif.js';
export {
  /** @deprecated Use `substituteAddresses`. */
  substituteAddresses as substitute,
  /** @deprecated Use `findUnresolvedVariables`. */
  findUnresolvedVariables as unresolvedNames,
} from './read/substitute.js';
export type {
  /** @deprecated Use `FormatWarning`. */
  FormatWarning as Note,
} from './read/extract-cloud-config.js';
export {
  /** @deprecated Use `redactSecrets`. */
  redactSecrets as hideSecrets,
} from './explain/secrets.js';
