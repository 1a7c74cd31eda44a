// Converts the keys of a permission between a v3 range and a v2 pattern such as "/app/*".
import { toByteString, fromByteString } from '../command-line/bytes.js';
import { endOfPrefix } from '../v3/bytes.js';

/** A v3 key range. Both fields are byte strings, with one character per byte. */
type KeyRange = { readonly key: string; readonly rangeEnd: string };

export const openRangeEnd = '\0';

/**
 * Converts a v3 range to a v2 pattern. Returns undefined if the range is neither a single key nor a
 * prefix. Adds a missing leading slash, as `etcdctl set` does, because every v2 key starts with
 * one.
 */
export function rangeToPattern({ key, rangeEnd }: KeyRange): string | undefined {
  if (rangeEnd === openRangeEnd && (key === openRangeEnd || key === '')) return '/*';
  const text = Buffer.from(key, 'latin1').toString();
  // A key that is not valid UTF-8 has no v2 pattern, because patterns are sent as JSON.
  if (key === openRangeEnd || toByteString(text) !== key) return undefined;
  const path = text.startsWith('/') ? text : `/${text}`;
  if (rangeEnd === '') return path.endsWith('*') ? undefined : path;
  return rangeEnd === endOfPrefix(key) ? `${path}*` : undefined;
}

export function patternToRange(pattern: string): KeyRange {
  if (!pattern.endsWith('*')) return { key: toByteString(pattern), rangeEnd: '' };
  const key = toByteString(pattern.slice(0, -1));
  return { key, rangeEnd: endOfPrefix(key) };
}

/** Formats a range the way the v3 `role get` prints it. */
export function formatRange({ key, rangeEnd }: KeyRange): string {
  if (rangeEnd === '') return fromByteString(key);
  const prefix = key !== '' && endOfPrefix(key) === rangeEnd ? ` (prefix ${key})` : '';
  return fromByteString(
    `[${key}, ${rangeEnd === openRangeEnd ? '<open ended>' : `${rangeEnd})`}${prefix}`,
  );
}
