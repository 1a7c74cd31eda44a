// Computes a line diff of two texts, in the format of `diff -u`.

type Edit = {
  readonly mark: ' ' | '-' | '+';
  /** The line's 0-based index in the old text. For an added line, this is where it is inserted. */
  readonly before: number;
  /** The line's 0-based index in the new text. For a removed line, this is where it would have been. */
  readonly after: number;
};

const contextLines = 3;
/**
 * The maximum size of the longest-common-subsequence table. If a diff needs more, the whole
 * differing range is shown as replaced.
 */
const lcsCellsMax = 4_000_000;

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
  const edits = computeEdits(before, after);
  const visibleIndexes = new Set<number>();
  edits.forEach(({ mark }, index) => {
    if (mark === ' ') return;
    for (let i = index - contextLines; i <= index + contextLines; i += 1) visibleIndexes.add(i);
  });
  return edits.flatMap((edit, index) => {
    if (!visibleIndexes.has(index)) return [];
    const line =
      (edit.mark === '+' ? display.after[edit.after] : display.before[edit.before]) ?? '';
    const header =
      visibleIndexes.has(index - 1) && index > 0
        ? []
        : [formatHunkHeader(edits, visibleIndexes, index)];
    return [...header, `${edit.mark}${line}`];
  });
}

function formatHunkHeader(
  edits: readonly Edit[],
  visibleIndexes: ReadonlySet<number>,
  firstIndex: number,
): string {
  let end = firstIndex;
  while (visibleIndexes.has(end) && end < edits.length) end += 1;
  const hunk = edits.slice(firstIndex, end);
  const formatRange = (side: 'before' | 'after', excludedMark: Edit['mark']): string => {
    const count = hunk.filter(({ mark }) => mark !== excludedMark).length;
    const start = (hunk[0]?.[side] ?? 0) + (count === 0 ? 0 : 1);
    return count === 1 ? String(start) : `${start},${count}`;
  };
  return `@@ -${formatRange('before', '+')} +${formatRange('after', '-')} @@`;
}

function computeEdits(a: readonly string[], b: readonly string[]): readonly Edit[] {
  let prefixLength = 0;
  while (prefixLength < a.length && prefixLength < b.length && a[prefixLength] === b[prefixLength])
    prefixLength += 1;
  let suffixLength = 0;
  const suffixMatches = (): boolean =>
    a[a.length - 1 - suffixLength] === b[b.length - 1 - suffixLength];
  while (
    suffixLength < a.length - prefixLength &&
    suffixLength < b.length - prefixLength &&
    suffixMatches()
  )
    suffixLength += 1;
  const [rows, columns] = [
    a.length - prefixLength - suffixLength,
    b.length - prefixLength - suffixLength,
  ];
  const lcsLength = buildLcsTable(
    a.slice(prefixLength, prefixLength + rows),
    b.slice(prefixLength, prefixLength + columns),
  );
  const edits: Edit[] = [];
  let [before, after] = [0, 0];
  const keep = (count: number): void => {
    for (let i = 0; i < count; i += 1) edits.push({ mark: ' ', before: before++, after: after++ });
  };
  keep(prefixLength);
  while (before < a.length - suffixLength || after < b.length - suffixLength) {
    const [i, j] = [before - prefixLength, after - prefixLength];
    if (i < rows && j < columns && a[before] === b[after]) keep(1);
    else if (i < rows && (j === columns || lcsLength(i + 1, j) >= lcsLength(i, j + 1))) {
      edits.push({ mark: '-', before: before++, after });
    } else edits.push({ mark: '+', before, after: after++ });
  }
  keep(suffixLength);
  return edits;
}

/** Returns a function that gives the length of the longest common subsequence of `a.slice(i)` and `b.slice(j)`. */
function buildLcsTable(
  a: readonly string[],
  b: readonly string[],
): (i: number, j: number) => number {
  const width = b.length + 1;
  if (width * (a.length + 1) > lcsCellsMax) return () => 0;
  const lengths = new Uint32Array(width * (a.length + 1));
  const lengthAt = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i -= 1) {
    for (let j = b.length - 1; j >= 0; j -= 1) {
      lengths[i * width + j] =
        a[i] === b[j]
          ? lengthAt(i + 1, j + 1) + 1
          : Math.max(lengthAt(i + 1, j), lengthAt(i, j + 1));
    }
  }
  return lengthAt;
}
