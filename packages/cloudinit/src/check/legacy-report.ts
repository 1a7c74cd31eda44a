// The legacy report format: findings as the original coreos-cloudinit command printed them and its
// web service returned them.
import type { UserData } from './parse.js';
import type { Finding } from './findings/findings.js';
import type { Severity } from './findings/rule.js';

export type LegacyReportEntry = {
  readonly kind: Severity;
  readonly line: number;
  readonly message: string;
};

export function toLegacyReport(data: UserData): readonly LegacyReportEntry[] {
  const entries = data.findings.map(toLegacyEntry);
  if (data.kind !== 'error' || !data.isYaml) return entries;
  // After a YAML error, the original coreos-cloudinit goes on to validate an empty document, which
  // produces this extra warning.
  return [{ kind: 'warning', line: 0, message: 'incorrect type for "" (want struct)' }, ...entries];
}

export function formatLegacyFinding(finding: Finding): string {
  return formatLegacyEntry(toLegacyEntry(finding));
}

export function formatLegacyEntry({ kind, line, message }: LegacyReportEntry): string {
  return `line ${line}: ${kind}: ${message}`;
}

function toLegacyEntry(finding: Finding): LegacyReportEntry {
  const { severity, referenceLine, message, referenceMessage = message } = finding;
  return { kind: severity, line: referenceLine, message: referenceMessage };
}
