// Findings about user-data, each with its source position, and their human-readable rendering as an
// annotated source excerpt.
import { escapeControls } from '@corral/kit';
import { textLines } from '../read/text-lines.js';
import type { Severity } from './rule.js';
import type { RuleId } from './rules.js';
import type { Span } from './source.js';

export type Finding = {
  readonly rule: RuleId;
  readonly severity: Severity;
  /** 1-based. 0 refers to the whole document. */
  readonly line: number;
  readonly column: number;
  /** The column after the last character of the finding. Absent if the extent has not been determined. */
  readonly endColumn?: number;
  /** The line number in the original coreos-cloudinit's report, which comes from a text search or is 0-based. */
  readonly referenceLine: number;
  readonly message: string;
  /** The original coreos-cloudinit's wording, if `message` improves on it. */
  readonly referenceMessage?: string;
  /** A suggested fix. Any lines after the first are text to paste. */
  readonly hint: string | undefined;
};

export function byPlace(a: Finding, b: Finding): number {
  return a.line - b.line || a.column - b.column;
}

/** Up to this many identical findings are shown individually. */
const equalPicturesMax = 20;

/** A finding to display. `others` holds the line numbers of the identical findings that it represents. */
export type Shown = { readonly finding: Finding; readonly others: readonly number[] };

/**
 * If more than `identicalFindingsShownMax` findings have the same message and hint, collapses them
 * into the first one.
 */
export function shownFindings(findings: readonly Finding[]): readonly Shown[] {
  const groups = new Map<string, Finding[]>();
  const groupOf = findings.map((one) => {
    const words = `${one.message}\n${one.hint ?? ''}`;
    const group = groups.get(words) ?? [];
    if (group.push(one) === 1) groups.set(words, group);
    return group;
  });
  return findings.flatMap((finding, i): Shown[] => {
    const group = groupOf[i] ?? [];
    if (group.length <= equalPicturesMax) return [{ finding, others: [] }];
    if (group[0] !== finding) return [];
    return [{ finding, others: group.slice(1).map(({ line }) => line) }];
  });
}

/**
 * Longer lines are truncated, because one line may have thousands of findings, and each would
 * repeat the whole line.
 */
const lineLengthMax = 2_000;
const excerptLength = 160;

/** The leading ellipsis replaces the first character of the excerpt, so that columns stay aligned. */
function excerpt(line: string, from: number): string {
  if (line.length <= lineLengthMax) return line;
  const end = from + excerptLength;
  const part = from === 0 ? line.slice(0, end) : `…${line.slice(from + 1, end)}`;
  return end < line.length ? `${part}…` : part;
}

/**
 * Renders the location and message, then the preceding and the offending line with carets
 * underneath, then the lines of identical findings.
 */
export function renderPretty(
  finding: Finding,
  text: string,
  file: string,
  others: readonly number[] = [],
): string {
  const { line, column, severity, message, hint } = finding;
  const lines = textLines(text);
  const place = line === 0 ? file : `${file}:${line}:${column}`;
  const out = [escapeControls(`${place}  ${severity}: ${message}`)];
  const width = String(line).length;
  const skipped =
    (lines[line - 1] ?? '').length > lineLengthMax
      ? Math.max(0, column - 1 - excerptLength / 2)
      : 0;
  for (const number of [line - 1, line]) {
    const source = lines[number - 1];
    if (number < 1 || source === undefined) continue;
    out.push(
      `  ${String(number).padStart(width)} | ${visible(excerpt(source, number === line ? skipped : 0))}`.trimEnd(),
    );
  }
  if (line > 0) {
    const { endColumn = endOfWord(lines[line - 1] ?? '', column) } = finding;
    const mark = '^'.repeat(Math.min(endColumn - column, lineLengthMax));
    const [advice = '', ...below] = hint?.split('\n').map(escapeControls) ?? [];
    const margin = `  ${' '.repeat(width)} |`;
    const marked = `${' '.repeat(Math.max(0, column - 1 - skipped))}${mark} ${advice}`;
    out.push(`${margin} ${marked}`.trimEnd(), ...below.map((text) => `${margin} ${text}`));
  }
  if (others.length > 0) {
    const places = [...new Set(others)];
    const where = `${places.length === 1 ? 'line' : 'lines'} ${places.join(', ')}`;
    out.push(`  ${others.length} more like this on ${where}`);
  }
  return out.join('\n');
}

/** Returns the column after the word that starts at `column`. The word is at least one character long. */
export function endOfWord(line: string, column: number): number {
  const word = /^[^\s:]+/.exec(line.slice(column - 1))?.[0] ?? '';
  // Exclude trailing commas and the closing brackets of a flow collection.
  return column + Math.max(1, word.replace(/(?<![,\]}])[,\]}]+$/, '').length);
}

/** Replaces each tab with one space, so that the carets line up, and each control character with "?". */
function visible(line: string): string {
  if (/^[ -~]*$/.test(line)) return line;
  return line.replaceAll('\t', ' ').replace(/\p{Cc}/gu, '?');
}

export type Advice = {
  readonly rule: RuleId;
  readonly at: Span;
  readonly message: string;
  readonly hint?: string | undefined;
};
