// Names that earlier releases of `@corral/cloudinit` exported.
export {
  /** @deprecated Use `groupFindings`. */
  groupFindings as shownFindings,
  /** @deprecated Use `formatFindingWithExcerpt`. */
  formatFindingWithExcerpt as renderPretty,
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
