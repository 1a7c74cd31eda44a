// Columns of text, padded to their widest cell; the last one is not. Lines that are wrapped or cut.
export { pluralize } from '@corral/kit';

/** With `width` longer lines are cut and end in "…". */
export function table(rows: readonly (readonly string[])[], width = Infinity): string {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [i, cell] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, cell.length);
  }
  return rows
    .map((row) =>
      row
        .map((cell, i) => (i === row.length - 1 ? cell : cell.padEnd(widths[i] ?? 0)))
        .join('  ')
        .trimEnd(),
    )
    .map((line) => cut(line, width))
    .join('\n');
}

/**
 * The rows without as many of the columns in `optional`, by their heads and the first ones first, as it
 * takes to fit into `width`. Of the last column `lastColumnMin` characters are enough: the rest may be cut.
 */
export function spared(
  rows: readonly (readonly string[])[],
  width: number,
  { spare, lastMin }: { readonly spare: readonly string[]; readonly lastMin: number },
): readonly (readonly string[])[] {
  let left = rows;
  for (const name of spare) {
    const needed = left.map((row) => [...row.slice(0, -1), (row.at(-1) ?? '').slice(0, lastMin)]);
    if (widthOf(needed) <= width) break;
    const place = left[0]?.indexOf(name) ?? -1;
    if (place !== -1) left = left.map((row) => row.filter((_, i) => i !== place));
  }
  return left;
}

export function widthOf(rows: readonly (readonly string[])[]): number {
  return Math.max(
    ...table(rows)
      .split('\n')
      .map((line) => line.length),
  );
}

/** At most `width` characters. */
export function cut(line: string, width: number): string {
  return line.length <= width ? line : `${line.slice(0, Math.max(0, width - 1))}…`;
}

/** Words in lines of at most `width`, each after `indent`. */
export function wrap(text: string, width: number, indent = ''): string {
  const lines: string[] = [];
  let line = indent;
  for (const word of text.split(' ')) {
    if (line.trim() !== '' && line.length + word.length + 1 > width) {
      lines.push(line);
      line = indent;
    }
    line += line === indent ? word : ` ${word}`;
  }
  return [...lines, line].join('\n');
}

/** "18 MiB": whole numbers below ten with one digit behind the point. */
export function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  const text = unit > 0 && value < 9.95 ? value.toFixed(1) : String(Math.round(value));
  return `${text} ${units[unit] ?? ''}`;
}
