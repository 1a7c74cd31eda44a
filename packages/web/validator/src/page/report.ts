// Selects and formats findings: the summary line, and a plain-text report for an email or a ticket.
import type { ResponseFinding, Severity } from '../check-response.js';

const severities = ['error', 'warning', 'info'] as const;
const plurals = { error: 'errors', warning: 'warnings', info: 'notes' } as const;
const singulars = { error: 'error', warning: 'warning', info: 'note' } as const;

/**
 * At most this many findings are listed. A file with more has a bigger problem than typos, and a
 * longer list would not help.
 */
const listedFindingsMax = 200;
const identicalFindingsListedMax = 20;

/** Identical findings are capped, so that they cannot crowd out different ones. */
export function selectFindingsToList(
  findings: readonly ResponseFinding[],
): readonly ResponseFinding[] {
  const counts = new Map<string, number>();
  const listed = findings.filter(({ message, hint = '' }) => {
    const key = `${message}\n${hint}`;
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count <= identicalFindingsListedMax;
  });
  return listed.slice(0, listedFindingsMax);
}

/**
 * Selects the findings to underline in the editor: every listed finding, plus the first
 * `listedFindingsMax` findings including duplicates.
 */
export function selectFindingsToUnderline(
  findings: readonly ResponseFinding[],
): readonly ResponseFinding[] {
  return [...new Set([...findings.slice(0, listedFindingsMax), ...selectFindingsToList(findings)])];
}

export function worstSeverity(findings: readonly ResponseFinding[]): Severity | 'none' {
  return (
    severities.find((candidate) => findings.some(({ severity }) => severity === candidate)) ??
    'none'
  );
}

/** Returns a summary such as `2 errors, 1 warning`. */
export function formatCounts(findings: readonly ResponseFinding[]): string {
  const counts = severities.flatMap((severity) => {
    const count = findings.filter((finding) => finding.severity === severity).length;
    if (count === 0) return [];
    return `${count} ${(count === 1 ? singulars : plurals)[severity]}`;
  });
  return counts.length === 0 ? 'no findings' : counts.join(', ');
}

export function formatLocation({ line, column }: ResponseFinding): string {
  return line === 0 ? 'whole file' : `line ${line}, column ${column}`;
}

export function formatReport(name: string, findings: readonly ResponseFinding[]): string {
  const entries = findings.map((finding) => {
    const { severity, message, hint } = finding;
    const hintLines = (hint ?? '').split('\n').map((line) => `\n    ${line}`.trimEnd());
    return `${formatLocation(finding)}: ${severity}: ${message}${hint === undefined ? '' : hintLines.join('')}`;
  });
  return `${[`${name}: ${formatCounts(findings)}`, ...entries].join('\n')}\n`;
}
