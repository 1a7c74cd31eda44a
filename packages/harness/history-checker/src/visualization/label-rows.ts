// Arranges labeled bars in rows, and shortens the labels so that none of them overlap.

export const characterWidth = 6.7;
const labelGap = 6;
const labelLengthMin = 3;
/** Beyond this many rows, bars are drawn on top of each other, which bounds the height of a lane. */
const rowsMax = 10;

/**
 * A labeled bar. `from` and `to` are x coordinates. The label starts at `from`, and may be longer than the
 * bar.
 */
type Bar = { readonly from: number; readonly to: number; readonly label: string };

/**
 * Distributes `bars`, which must be sorted by `from`, over rows. Up to `labelRowsMax` rows are used to avoid
 * shortening labels. Further rows are added only if the bars themselves would overlap. No label extends
 * beyond `rightEdge`.
 */
export function arrangeInRows<T extends Bar>(
  bars: readonly T[],
  labelRowsMax: number,
  rightEdge: number,
): readonly (readonly T[])[] {
  const rows: T[][] = [];
  for (const bar of bars) {
    const index = chooseRow(
      rows.flatMap((row) => row.slice(-1)),
      bar.from,
      labelRowsMax,
    );
    (rows[index] ??= []).push(bar);
  }
  return rows.map((row) =>
    row.map((bar, i) => {
      const width = (row[i + 1]?.from ?? rightEdge) - bar.from - labelGap;
      return { ...bar, label: fitLabel(bar.label, width) };
    }),
  );
}

/** Shortens `label` to fit in `width`. Returns '' if too little of the label fits to be recognized. */
function fitLabel(label: string, width: number): string {
  const lengthMax = Math.floor(width / characterWidth);
  if (label.length <= lengthMax) return label;
  if (lengthMax <= labelLengthMin) return '';
  // Never cut in the middle of a number, because "w12" shortened to "w1" would name another node.
  const start = label.slice(0, lengthMax).replace(/\d+$|.$/su, '');
  return `${start.trimEnd()}…`;
}

/** Returns the index of the row for a bar that starts at `x`. `lastBars` has the last bar of each row. */
function chooseRow(lastBars: readonly Bar[], x: number, labelRowsMax: number): number {
  const endedBars = lastBars.filter(({ to }) => to <= x);
  const barWithRoom = endedBars.find(
    ({ from, label }) => from + label.length * characterWidth + labelGap < x,
  );
  if (barWithRoom !== undefined) return lastBars.indexOf(barWithRoom);
  if (lastBars.length < labelRowsMax) return lastBars.length;
  const [oldest] = endedBars.sort((a, b) => a.from - b.from);
  return oldest === undefined ? Math.min(lastBars.length, rowsMax - 1) : lastBars.indexOf(oldest);
}
