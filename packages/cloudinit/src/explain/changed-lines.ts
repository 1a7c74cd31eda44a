// Computes a line diff of two texts, in the format of `diff -u`.

type Edit = {
  readonly mark: ' ' | '-' | '+';
  /**
   * `before` and `after` are 0-based line indexes in the two texts. In the text that lacks the
   * line, the index is where it would be.
   */
  readonly before: number;
  readonly after: number;
};

const contextLines = 3;
/** The size limit of the LCS table. Above it, the whole differing range is shown as replaced. */
const cellsMax = 4_000_000;

/**
 * Returns hunks with three lines of context, or nothing if the texts are equal. `display` holds the
 * printable version of each compared line, for example with secrets hidden.
 */
export function changedLines(
  before: readonly string[],
  after: readonly string[],
  shown: { readonly before: readonly string[]; readonly after: readonly string[] } = {
    before,
    after,
  },
): readonly string[] {
  const edits = editsOf(before, after);
  const near = new Set<number>();
  edits.forEach(({ mark }, at) => {
    if (mark === ' ') return;
    for (let i = at - contextLines; i <= at + contextLines; i += 1) near.add(i);
  });
  return edits.flatMap((edit, at) => {
    if (!near.has(at)) return [];
    const line = (edit.mark === '+' ? shown.after[edit.after] : shown.before[edit.before]) ?? '';
    const head = near.has(at - 1) && at > 0 ? [] : [hunkHead(edits, near, at)];
    return [...head, `${edit.mark}${line}`];
  });
}

function hunkHead(edits: readonly Edit[], near: ReadonlySet<number>, from: number): string {
  let end = from;
  while (near.has(end) && end < edits.length) end += 1;
  const hunk = edits.slice(from, end);
  const range = (side: 'before' | 'after', other: Edit['mark']): string => {
    const count = hunk.filter(({ mark }) => mark !== other).length;
    const start = (hunk[0]?.[side] ?? 0) + (count === 0 ? 0 : 1);
    return count === 1 ? String(start) : `${start},${count}`;
  };
  return `@@ -${range('before', '+')} +${range('after', '-')} @@`;
}

function editsOf(a: readonly string[], b: readonly string[]): readonly Edit[] {
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start += 1;
  let end = 0;
  const isSame = (): boolean => a[a.length - 1 - end] === b[b.length - 1 - end];
  while (end < a.length - start && end < b.length - start && isSame()) end += 1;
  const [rows, columns] = [a.length - start - end, b.length - start - end];
  const common = longestCommon(a.slice(start, start + rows), b.slice(start, start + columns));
  const edits: Edit[] = [];
  let [before, after] = [0, 0];
  const keep = (count: number): void => {
    for (let i = 0; i < count; i += 1) edits.push({ mark: ' ', before: before++, after: after++ });
  };
  keep(start);
  while (before < a.length - end || after < b.length - end) {
    const [i, j] = [before - start, after - start];
    if (i < rows && j < columns && a[before] === b[after]) keep(1);
    else if (i < rows && (j === columns || common(i + 1, j) >= common(i, j + 1))) {
      edits.push({ mark: '-', before: before++, after });
    } else edits.push({ mark: '+', before, after: after++ });
  }
  keep(end);
  return edits;
}

/** Returns a function that gives the length of the longest common subsequence of `a.slice(i)` and `b.slice(j)`. */
function longestCommon(
  a: readonly string[],
  b: readonly string[],
): (i: number, j: number) => number {
  const width = b.length + 1;
  if (width * (a.length + 1) > cellsMax) return () => 0;
  const lengths = new Uint32Array(width * (a.length + 1));
  const at = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i -= 1) {
    for (let j = b.length - 1; j >= 0; j -= 1) {
      lengths[i * width + j] =
        a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  return at;
}
