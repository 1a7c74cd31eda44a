// The type of a finding (a problem at a position in the user-data), and functions that print
// findings with an annotated source excerpt.
import { escapeControls, excerptLine, shortenMessage } from '@corral/kit';
import { splitLinesCached } from '../../read/text-lines.js';
import type { Severity } from './rule.js';
import type { RuleId } from './rules.js';
import type { Span } from './source.js';

export type Finding = {
  readonly rule: RuleId;
  readonly severity: Severity;
  /** 1-based. 0 refers to the whole document. */
  readonly line: number;
  readonly column: number;
  /** The column after the last character of the offending text. Absent if only its start is known. */
  readonly endColumn?: number;
  /**
   * The line number that the original coreos-cloudinit reports. It may differ from `line`, because
   * the original finds lines by a text search, or numbers them from 0.
   */
  readonly referenceLine: number;
  readonly message: string;
  /** The message that the original coreos-cloudinit reports, if it differs from `message`. */
  readonly referenceMessage?: string;
  /** A suggested fix. Any lines after the first are text to paste. */
  readonly hint: string | undefined;
};

export function compareByPosition(a: Finding, b: Finding): number {
  return a.line - b.line || a.column - b.column;
}

/** Up to this many identical findings are shown individually. */
const identicalFindingsShownMax = 20;

/** A finding to display. `others` holds the line numbers of the identical findings that are folded into it. */
type FindingGroup = { readonly finding: Finding; readonly others: readonly number[] };

/**
 * Groups findings for display. If more than `identicalFindingsShownMax` findings have the same
 * message and hint, only the first is shown, with the line numbers of the others.
 */
export function groupFindings(findings: readonly Finding[]): readonly FindingGroup[] {
  const groups = new Map<string, Finding[]>();
  const groupByIndex = findings.map((finding) => {
    const groupKey = `${finding.message}\n${finding.hint ?? ''}`;
    const group = groups.get(groupKey) ?? [];
    if (group.push(finding) === 1) groups.set(groupKey, group);
    return group;
  });
  return findings.flatMap((finding, i): FindingGroup[] => {
    const group = groupByIndex[i] ?? [];
    if (group.length <= identicalFindingsShownMax) return [{ finding, others: [] }];
    if (group[0] !== finding) return [];
    return [{ finding, others: group.slice(1).map(({ line }) => line) }];
  });
}

/**
 * Formats a finding for a terminal. The output has the location and message, then a source excerpt
 * with carets under the problem. It ends with the line numbers of any identical findings.
 */
export function formatFindingWithExcerpt(
  finding: Finding,
  text: string,
  file: string,
  otherLineNumbers: readonly number[] = [],
): string {
  const { line, column, severity, message, hint = '' } = finding;
  const lines = splitLinesCached(text);
  const location = line === 0 ? file : `${file}:${line}:${column}`;
  const output = [escapeControls(`${location}  ${severity}: ${shortenMessage(message)}`)];
  const width = String(line).length;
  const excerpt = excerptLine(lines[line - 1] ?? '', column);
  for (const lineNumber of [line - 1, line]) {
    const source = lines[lineNumber - 1];
    if (lineNumber < 1 || source === undefined) continue;
    const { text: visiblePart } = lineNumber === line ? excerpt : excerptLine(source);
    output.push(`  ${String(lineNumber).padStart(width)} | ${sanitizeLine(visiblePart)}`.trimEnd());
  }
  if (line > 0) {
    const { endColumn = findWordEnd(lines[line - 1] ?? '', column) } = finding;
    const visibleLength = Math.max(1, excerpt.text.length - excerpt.column + 1);
    const carets = '^'.repeat(Math.min(endColumn - column, visibleLength));
    const [firstHintLine = '', ...otherHintLines] = shortenMessage(hint)
      .split('\n')
      .map(escapeControls);
    const margin = `  ${' '.repeat(width)} |`;
    const caretLine = `${' '.repeat(Math.max(0, excerpt.column - 1))}${carets} ${firstHintLine}`;
    output.push(
      `${margin} ${caretLine}`.trimEnd(),
      ...otherHintLines.map((text) => `${margin} ${text}`),
    );
  }
  if (otherLineNumbers.length > 0) {
    const otherLines = [...new Set(otherLineNumbers)];
    const lineList = `${otherLines.length === 1 ? 'line' : 'lines'} ${otherLines.join(', ')}`;
    output.push(`  ${otherLineNumbers.length} more like this on ${lineList}`);
  }
  return output.join('\n');
}

/** Returns the column just after the word that starts at `column`, and at least `column + 1`. */
export function findWordEnd(line: string, column: number): number {
  const word = /^[^\s:]+/.exec(line.slice(column - 1))?.[0] ?? '';
  // Exclude trailing commas and the closing brackets of a flow collection.
  return column + Math.max(1, word.replace(/(?<![,\]}])[,\]}]+$/, '').length);
}

/** Replaces each tab with one space, so that the carets line up, and each control character with "?". */
function sanitizeLine(line: string): string {
  if (/^[ -~]*$/.test(line)) return line;
  return line.replaceAll('\t', ' ').replace(/\p{Cc}/gu, '?');
}

export type Advice = {
  readonly rule: RuleId;
  readonly position: Span;
  readonly message: string;
  readonly hint?: string | undefined;
};
