// Ranges of keys, compared bytewise.

/** A half-open range that includes `from` and excludes `to`. Without `to`, it has no upper bound. */
export type KeyRange = { readonly from: string; readonly to?: string };

export function singleKeyRange(key: string): KeyRange {
  return { from: key, to: `${key}\0` };
}

export function haveCommonKeys(
  ranges: readonly KeyRange[],
  otherRanges: readonly KeyRange[],
): boolean {
  const isBefore = (range: KeyRange, other: KeyRange): boolean =>
    range.to !== undefined && range.to <= other.from;
  return ranges.some((range) =>
    otherRanges.some((other) => !isBefore(range, other) && !isBefore(other, range)),
  );
}
