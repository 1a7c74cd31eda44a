// Findings in words: the verdict, and a report for a mail or a ticket. Pure.
import type { AnswerFinding, Severity } from '../answer.js';

const severities = ['error', 'warning', 'info'] as const;
const plurals = { error: 'errors', warning: 'warnings', info: 'notes' } as const;
const singulars = { error: 'error', warning: 'warning', info: 'note' } as const;

/** A text with more is no slip of a finger, and a longer list helps nobody. */
const listedMax = 200;
/** So many places of one mistake are read one by one. */
const equalMax = 20;

/** Those to list. Many that say the same hide none that says something else. */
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

/** Those to mark in the text: the first ones, alike or not, and all that are listed. */
export function markedOf(findings: readonly AnswerFinding[]): readonly AnswerFinding[] {
  return [...new Set([...findings.slice(0, listedMax), ...listedOf(findings)])];
}

export function worstOf(findings: readonly AnswerFinding[]): Severity | 'none' {
  return severities.find((one) => findings.some(({ severity }) => severity === one)) ?? 'none';
}

/** `2 errors, 1 warning`. */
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
