// Text layout helpers: tables, wrapping, truncation and byte sizes.
export { pluralize } from '@corral/kit';

/** Aligns the rows in columns. Lines longer than `width` are truncated and end in "…". */
export function formatTable(rows: readonly (readonly string[])[], width = Infinity): string {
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
    .map((line) => truncate(line, width))
    .join('\n');
}

/**
 * Drops the columns whose headers are in `optional`, in that order, until the table fits `width`.
 * The last column needs only `lastColumnMin` characters, because the rest can be truncated.
 */
export function dropColumnsToFit(
  rows: readonly (readonly string[])[],
  width: number,
  {
    optional,
    lastColumnMin,
  }: { readonly optional: readonly string[]; readonly lastColumnMin: number },
): readonly (readonly string[])[] {
  let remaining = rows;
  for (const name of optional) {
    const minimalRows = remaining.map((row) => [
      ...row.slice(0, -1),
      (row.at(-1) ?? '').slice(0, lastColumnMin),
    ]);
    if (tableWidth(minimalRows) <= width) break;
    const column = remaining[0]?.indexOf(name) ?? -1;
    if (column !== -1) remaining = remaining.map((row) => row.filter((_, i) => i !== column));
  }
  return remaining;
}

export function tableWidth(rows: readonly (readonly string[])[]): number {
  return Math.max(
    ...formatTable(rows)
      .split('\n')
      .map((line) => line.length),
  );
}

export function truncate(line: string, width: number): string {
  return line.length <= width ? line : `${line.slice(0, Math.max(0, width - 1))}…`;
}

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

/** Formats a size such as "18 MiB". Values below ten get one decimal, except for plain bytes. */
export function formatBytes(bytes: number): string {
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
