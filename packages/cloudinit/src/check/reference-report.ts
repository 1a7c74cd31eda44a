// The legacy report format: findings as the original coreos-cloudinit command printed them and its
// web service returned them.
import type { UserData } from './parse.js';
import type { Finding } from './findings/findings.js';
import type { Severity } from './findings/rule.js';

export type ReferenceEntry = {
  readonly kind: Severity;
  /** The line number as the original reports it. */
  readonly line: number;
  readonly message: string;
};

export function referenceEntries(data: UserData): readonly ReferenceEntry[] {
  const entries = data.findings.map(toReferenceEntry);
  if (data.kind !== 'error' || !data.isYaml) return entries;
  // After a YAML error, the original coreos-cloudinit goes on to validate an empty document, which
  // produces this extra warning.
  return [{ kind: 'warning', line: 0, message: 'incorrect type for "" (want struct)' }, ...entries];
}

export function renderReference(finding: Finding): string {
  return renderEntry(toReferenceEntry(finding));
}

export function renderEntry({ kind, line, message }: ReferenceEntry): string {
  return `line ${line}: ${kind}: ${message}`;
}

function toReferenceEntry(finding: Finding): ReferenceEntry {
  const { severity, referenceLine, message, referenceMessage = message } = finding;
  return { kind: severity, line: referenceLine, message: referenceMessage };
}
