// Splits a line of a cloud-config into segments with the same style, from YAML syntax highlighting
// and the marks of findings. The highlighting is heuristic, and says nothing about validity.
import type { AnswerFinding, Severity } from '../answer.js';

/** A styled range of a line, in 0-based UTF-16 code units. `name` is its CSS class. */
export type Stretch = { readonly from: number; readonly to: number; readonly name: string };
export type Mark = Stretch & { readonly name: Severity };
export type Piece = { readonly text: string; readonly names: readonly string[] };

/** The prefix is a capture group, because a lookbehind at every character is slow on long lines. */
const keyPattern = /^(\s*(?:- +)*)([\w.-]+:)(?=\s|$)/;
const looks: readonly (readonly [name: string, pattern: RegExp])[] = [
  ['section', /^\s*\[[\w -]+\]\s*$/g],
  ['variable', /\$(?:public|private)_ipv[46]\b/g],
  ['comment', /(?<=^|\s)#.*/g],
];

export function piecesOf(line: string, marks: readonly Mark[]): readonly Piece[] {
  const stretches: readonly Stretch[] = [...looksOf(line), ...marks];
  const ends = stretches.flatMap(({ from, to }) => [from, to]);
  const cuts = [...new Set([0, ...ends.map((end) => Math.min(end, line.length)), line.length])];
  cuts.sort((a, b) => a - b);
  return cuts.slice(1).map((to, i) => {
    const from = cuts[i] ?? 0;
    const names = stretches.filter((one) => one.from <= from && one.to >= to);
    return { text: line.slice(from, to), names: names.map(({ name }) => name) };
  });
}

export function markOf({ column, endColumn = column + 1, severity }: AnswerFinding): Mark {
  return { from: Math.max(0, column - 1), to: Math.max(0, endColumn - 1), name: severity };
}

function looksOf(line: string): readonly Stretch[] {
  const [, front = '', key = ''] = keyPattern.exec(line) ?? [];
  const others = looks.flatMap(([name, pattern]) =>
    [...line.matchAll(pattern)].map(({ index, 0: text }) => ({
      from: index,
      to: index + text.length,
      name,
    })),
  );
  const found = [
    ...(key === '' ? [] : [{ from: front.length, to: front.length + key.length, name: 'key' }]),
    ...others,
  ];
  const comment = found.find(({ name }) => name === 'comment');
  return found.filter((one) => one === comment || one.from < (comment?.from ?? Infinity));
}
