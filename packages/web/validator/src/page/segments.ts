// Splits a line of a cloud-config into segments that each have one style. Styles come from YAML
// syntax highlighting and from the underlines of findings. The highlighting is heuristic, and says
// nothing about validity.
import type { ResponseFinding, Severity } from '../check-response.js';

/** A styled range of a line, in 0-based UTF-16 code units. `name` is its CSS class. */
type StyledRange = { readonly from: number; readonly to: number; readonly name: string };
export type Underline = StyledRange & { readonly name: Severity };
type Segment = { readonly text: string; readonly classNames: readonly string[] };

/**
 * Matches a YAML key, and captures the indentation and list hyphens before it. A lookbehind could
 * skip them instead, but would be slow on long lines.
 */
const keyPattern = /^(\s*(?:- +)*)([\w.-]+:)(?=\s|$)/;
const highlightRules: readonly (readonly [name: string, pattern: RegExp])[] = [
  ['section', /^\s*\[[\w -]+\]\s*$/g],
  ['variable', /\$(?:public|private)_ipv[46]\b/g],
  ['comment', /(?<=^|\s)#.*/g],
];

export function splitIntoSegments(
  line: string,
  underlines: readonly Underline[],
): readonly Segment[] {
  const ranges: readonly StyledRange[] = [...findSyntaxRanges(line), ...underlines];
  const endpoints = ranges.flatMap(({ from, to }) => [from, to]);
  const boundaries = [
    ...new Set([0, ...endpoints.map((end) => Math.min(end, line.length)), line.length]),
  ];
  boundaries.sort((a, b) => a - b);
  return boundaries.slice(1).map((to, i) => {
    const from = boundaries[i] ?? 0;
    const covering = ranges.filter((range) => range.from <= from && range.to >= to);
    return { text: line.slice(from, to), classNames: covering.map(({ name }) => name) };
  });
}

export function toUnderline({
  column,
  endColumn = column + 1,
  severity,
}: ResponseFinding): Underline {
  return { from: Math.max(0, column - 1), to: Math.max(0, endColumn - 1), name: severity };
}

function findSyntaxRanges(line: string): readonly StyledRange[] {
  const [, prefix = '', key = ''] = keyPattern.exec(line) ?? [];
  const ruleRanges = highlightRules.flatMap(([name, pattern]) =>
    [...line.matchAll(pattern)].map(({ index, 0: text }) => ({
      from: index,
      to: index + text.length,
      name,
    })),
  );
  const ranges = [
    ...(key === '' ? [] : [{ from: prefix.length, to: prefix.length + key.length, name: 'key' }]),
    ...ruleRanges,
  ];
  const comment = ranges.find(({ name }) => name === 'comment');
  return ranges.filter((range) => range === comment || range.from < (comment?.from ?? Infinity));
}
