// Findings about a user-data, each with its place. Two ways to print it: the original's report
// lines, and a picture of the line for people.
import { escapeControls } from '@corral/kit';
import { textLines } from '../read/text-lines.js';
import type { Severity } from './rule.js';
import type { RuleId } from './rules.js';
import type { Span } from './source.js';

export type Finding = {
  readonly rule: RuleId;
  readonly severity: Severity;
  /** Counted from 1; 0 = the whole document. */
  readonly line: number;
  readonly column: number;
  /** Behind the last character that is meant; absent where nobody has looked at the text. */
  readonly endColumn?: number;
  /** The line that the original's report has: found by a search, or counted from 0. */
  readonly referenceLine: number;
  readonly message: string;
  /** The original's words, where the message has better ones. */
  readonly referenceMessage?: string;
  /** A likely cure. Lines after the first are text to paste. */
  readonly hint: string | undefined;
};

export function byPlace(a: Finding, b: Finding): number {
  return a.line - b.line || a.column - b.column;
}

/** Up to this many places of one mistake are read one by one. */
const equalPicturesMax = 20;

/** A finding for people to read, and the lines of those that it stands for. */
export type Shown = { readonly finding: Finding; readonly others: readonly number[] };

/** Where more findings say the same, cure included, the first stands for all. */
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

/** A longer line is shown in part: one line may have thousands of findings, and each would repeat all of it. */
const lineLengthMax = 2_000;
const excerptLength = 160;

/** An ellipsis replaces the first character of a part, so that columns stay in place. */
function excerpt(line: string, from: number): string {
  if (line.length <= lineLengthMax) return line;
  const end = from + excerptLength;
  const part = from === 0 ? line.slice(0, end) : `…${line.slice(from + 1, end)}`;
  return end < line.length ? `${part}…` : part;
}

/** File, line and column, the line before and the line itself with a mark below; then where else it is. */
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

/** Behind the word that begins at this column; one character at least. */
export function endOfWord(line: string, column: number): number {
  const word = /^[^\s:]+/.exec(line.slice(column - 1))?.[0] ?? '';
  // The brackets that a value in one line stands in.
  return column + Math.max(1, word.replace(/(?<![,\]}])[,\]}]+$/, '').length);
}

/** Tabs as one blank, so that the mark stands below its word; no control characters. */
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
