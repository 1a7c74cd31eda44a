// Formats lists of node names. Pure, so it also runs in a browser.

const rangeLengthMin = 4;
/** Lists of workers or units up to this length are shown in full. */
export const unfoldedRowsMax = 12;

/** Joins node names with spaces. A long list is shortened with ranges such as "w1..w50". */
export function formatNodeList(names: readonly string[]): string {
  return names.length > unfoldedRowsMax ? formatNodeRanges(names) : names.join(' ');
}

export function formatNodeRanges(names: readonly string[]): string {
  const ranges: string[][] = [];
  for (const name of names) {
    const range = ranges.at(-1) ?? [];
    const successor = range.at(-1)?.replace(/\d+$/, (number) => String(Number(number) + 1));
    if (name === successor) range.push(name);
    else ranges.push([name]);
  }
  return ranges
    .flatMap((range) => (range.length < rangeLengthMin ? range : `${range[0]}..${range.at(-1)}`))
    .join(' ');
}
