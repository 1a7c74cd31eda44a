// Key ranges as requests specify them: a single key, a half-open interval, or all keys from a given
// key onward.
import type { Bytes } from './requests.js';

export type KeyRange = {
  readonly from: Bytes;
  /** The exclusive end of the range, or undefined if the range is unbounded. */
  readonly to: Bytes | undefined;
};

/** The `rangeEnd` that selects all keys from `key` onward. */
export const unboundedRangeEnd: Bytes = '\0';

export function keyRange(key: Bytes, rangeEnd: Bytes): KeyRange {
  if (rangeEnd === '') return { from: key, to: `${key}\0` };
  return { from: key, to: rangeEnd === unboundedRangeEnd ? undefined : rangeEnd };
}

export function isInRange({ from, to }: KeyRange, key: Bytes): boolean {
  return key >= from && (to === undefined || key < to);
}

export function isEmptyRange({ from, to }: KeyRange): boolean {
  return to !== undefined && to <= from;
}

/** Merges two lists of ranges into one that is sorted and has no overlaps. */
export function unionRanges(first: readonly KeyRange[], second: readonly KeyRange[]): KeyRange[] {
  const sorted = [...first, ...second].sort((a, b) =>
    a.from < b.from ? -1 : a.from > b.from ? 1 : 0,
  );
  const union: KeyRange[] = [];
  for (const range of sorted) {
    const last = union.at(-1);
    if (last === undefined || (last.to !== undefined && last.to < range.from)) union.push(range);
    else union[union.length - 1] = { from: last.from, to: maxEnd(last.to, range.to) };
  }
  return union;
}

/** True if one of `ranges` contains `key`. They must be sorted and must not overlap. */
export function isInUnion(ranges: readonly KeyRange[], key: Bytes): boolean {
  return findContainingRange(ranges, key) !== undefined;
}

/**
 * True if `ranges` contain every key of the given range. They must come from `unionRanges`, so that
 * no two are adjacent.
 */
export function isCovered(ranges: readonly KeyRange[], { from, to }: KeyRange): boolean {
  const range = findContainingRange(ranges, from);
  if (range === undefined) return false;
  return range.to === undefined || (to !== undefined && to <= range.to);
}

function findContainingRange(ranges: readonly KeyRange[], key: Bytes): KeyRange | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const range = ranges[middle];
    if (range === undefined || range.from > key) high = middle;
    else low = middle + 1;
  }
  const range = ranges[low - 1];
  return range !== undefined && isInRange(range, key) ? range : undefined;
}

function maxEnd(a: Bytes | undefined, b: Bytes | undefined): Bytes | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}
