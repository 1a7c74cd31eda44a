// Ranges of keys, compared bytewise.

/** A half-open range that includes `from` and excludes `to`. Without `to`, it has no upper bound. */
export type KeyRange = { readonly from: string; readonly to?: string };

export function oneKey(key: string): KeyRange {
  return { from: key, to: `${key}\0` };
}

export function haveCommonKeys(some: readonly KeyRange[], others: readonly KeyRange[]): boolean {
  const isBefore = (one: KeyRange, other: KeyRange): boolean =>
    one.to !== undefined && one.to <= other.from;
  return some.some((one) => others.some((other) => !isBefore(one, other) && !isBefore(other, one)));
}
