// Computes a line diff of two texts, in the format of `diff -u`.
import { structuredPatch } from 'diff/lib/patch/create.js';
import type { StructuredPatchHunk } from 'diff';

const contextLines = 3;
/** The time grows with the square of the number of edits. Beyond this, the whole text is shown as replaced. */
const editsMax = 4_000;

/**
 * Returns the diff as hunks with three lines of context, or an empty list if the texts are equal.
 * `display` holds the text to print for each line, for example with secrets hidden.
 */
export function diffLines(
  before: readonly string[],
  after: readonly string[],
  display: { readonly before: readonly string[]; readonly after: readonly string[] } = {
    before,
    after,
  },
): readonly string[] {
  const hunks = computeHunks(before, after);
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    let [oldIndex, newIndex] = [oldStart - 1, newStart - 1];
    const displayedLines = lines.map((line) => {
      const mark = line.charAt(0);
      const text = mark === '+' ? display.after[newIndex] : display.before[oldIndex];
      if (mark !== '+') oldIndex += 1;
      if (mark !== '-') newIndex += 1;
      return `${mark}${text ?? ''}`;
    });
    const header = `@@ -${formatRange(oldStart, oldLines)} +${formatRange(newStart, newLines)} @@`;
    return [header, ...displayedLines];
  });
}

function computeHunks(
  before: readonly string[],
  after: readonly string[],
): readonly StructuredPatchHunk[] {
  const toText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
  const patch = structuredPatch('', '', toText(before), toText(after), '', '', {
    context: contextLines,
    maxEditLength: editsMax,
  });
  if (patch !== undefined) return patch.hunks;
  const lines = [...before.map((line) => `-${line}`), ...after.map((line) => `+${line}`)];
  return [{ oldStart: 1, oldLines: before.length, newStart: 1, newLines: after.length, lines }];
}

/** An empty range names the line before it. */
function formatRange(start: number, count: number): string {
  return count === 1 ? String(start) : `${count === 0 ? start - 1 : start},${count}`;
}
