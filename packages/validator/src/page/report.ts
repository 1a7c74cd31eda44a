// Selects and formats findings: the summary line, and a plain-text report for an email or a ticket.
import type { AnswerFinding, Severity } from '../answer.js';

const severities = ['error', 'warning', 'info'] as const;
const plurals = { error: 'errors', warning: 'warnings', info: 'notes' } as const;
const singulars = { error: 'error', warning: 'warning', info: 'note' } as const;

/** More findings than this are not mere typos, and a longer list would not help. */
const listedMax = 200;
/** At most this many identical findings are listed. */
const equalMax = 20;

/** Selects the findings to list. Identical findings are capped, so that they cannot crowd out different ones. */
export function listedOf(findings: readonly AnswerFinding[]): readonly AnswerFinding[] {
  const counts = new Map<string, number>();
  const listed = findings.filter(({ message, hint = '' }) => {
    const words = `${message}\n${hint}`;
    const count = (counts.get(words) ?? 0) + 1;
    counts.set(words, count);
    return count <= equalMax;
  });
  return listed.slice(0, listedMax);
}

/** Selects the findings to mark in the editor: the first `listedMax`, even if identical, and all listed ones. */
export function markedOf(findings: readonly AnswerFinding[]): readonly AnswerFinding[] {
  return [...new Set([...findings.slice(0, listedMax), ...listedOf(findings)])];
}

export function worstOf(findings: readonly AnswerFinding[]): Severity | 'none' {
  return severities.find((one) => findings.some(({ severity }) => severity === one)) ?? 'none';
}

/** Returns a summary such as `2 errors, 1 warning`. */
export function countsOf(findings: readonly AnswerFinding[]): string {
  const counts = severities.flatMap((severity) => {
    const count = findings.filter((one) => one.severity === severity).length;
    if (count === 0) return [];
    return `${count} ${(count === 1 ? singulars : plurals)[severity]}`;
  });
  return counts.length === 0 ? 'no findings' : counts.join(', ');
}

export function placeOf({ line, column }: AnswerFinding): string {
  return line === 0 ? 'whole file' : `line ${line}, column ${column}`;
}

export function reportOf(name: string, findings: readonly AnswerFinding[]): string {
  const parts = findings.map((finding) => {
    const { severity, message, hint } = finding;
    const below = (hint ?? '').split('\n').map((line) => `\n    ${line}`.trimEnd());
    return `${placeOf(finding)}: ${severity}: ${message}${hint === undefined ? '' : below.join('')}`;
  });
  return `${[`${name}: ${countsOf(findings)}`, ...parts].join('\n')}\n`;
}
