// Collapses the unimportant rows of a diagram, since a run may have thousands of requests. Labeled requests stay
// visible. So do the rows near the fault, near the first difference between the runs, and near the end of the run.
import type { Row } from './alignment.js';
import { endId } from './timeline.js';
import type { Entry } from './timeline.js';

/** Consecutive rows that look the same. */
type Line = readonly Row[];

/** A single visible line, or several lines that are folded. */
export type Section = readonly Line[];

/** The minimum number of lines to collapse. Collapsing fewer would save no space. */
const foldedLinesMin = 3;

export function foldRows(rows: readonly Row[], difference: Row | undefined): readonly Section[] {
  const lines = mergeRepeats(rows, difference);
  const visible = new Set<number>();
  const showAround = (isMatch: (row: Row) => boolean, before: number, after: number): void => {
    const index = lines.findIndex((line) => line.some(isMatch));
    if (index < 0) return;
    for (let i = index - before; i <= index + after; i += 1) visible.add(i);
  };
  showAround(({ faulted }) => faulted?.isFaulted === true, 3, 8);
  showAround((row) => row === difference, 1, 4);
  showAround(({ faulted }) => faulted?.id === endId, 1, 0);
  const sections: Section[] = [];
  let hidden: Line[] = [];
  for (const [i, line] of lines.entries()) {
    // At each visible line, first add the hidden lines before it, folded into one section if there are enough. No
    // hidden lines remain after the loop, because the last line (the end of the run) is always visible.
    if (visible.has(i) || line[0]?.faulted?.label !== undefined) {
      if (hidden.length >= foldedLinesMin) sections.push(hidden);
      else sections.push(...hidden.map((hiddenLine) => [hiddenLine]));
      sections.push([line]);
      hidden = [];
    } else hidden.push(line);
  }
  return sections;
}

function mergeRepeats(rows: readonly Row[], difference: Row | undefined): readonly Line[] {
  const lines: Row[][] = [];
  for (const row of rows) {
    const line = lines.at(-1);
    const first = line?.[0];
    const isRepeat =
      first !== undefined &&
      first !== difference &&
      row !== difference &&
      lookSame(first.faulted, row.faulted) &&
      lookSame(first.baseline, row.baseline);
    if (isRepeat) line?.push(row);
    else lines.push([row]);
  }
  return lines;
}

function lookSame(a: Entry | undefined, b: Entry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  const isLabeled = a.label !== undefined || b.label !== undefined;
  return !isLabeled && a.text === b.text && a.response === b.response && a.client === b.client;
}
