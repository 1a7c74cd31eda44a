// Translates the keys of a permission: a range in v3, a pattern such as "/app/*" in v2.
import { bytesOf, textOf } from '../command-line/bytes.js';
import { endOfPrefix } from '../v3/bytes.js';

/** With one character for each byte. */
export type KeyRange = { readonly key: string; readonly rangeEnd: string };

export const openEnd = '\0';

/**
 * Undefined for a range that is not a key or a prefix. Every v2 key begins with a slash, so one is added where it is
 * missing, as `etcdctl set` does.
 */
export function patternOf({ key, rangeEnd }: KeyRange): string | undefined {
  if (rangeEnd === openEnd && (key === openEnd || key === '')) return '/*';
  const text = Buffer.from(key, 'latin1').toString();
  // JSON cannot carry other bytes than UTF-8.
  if (key === openEnd || bytesOf(text) !== key) return undefined;
  const path = text.startsWith('/') ? text : `/${text}`;
  if (rangeEnd === '') return path.endsWith('*') ? undefined : path;
  return rangeEnd === endOfPrefix(key) ? `${path}*` : undefined;
}

export function rangeOfPattern(pattern: string): KeyRange {
  if (!pattern.endsWith('*')) return { key: bytesOf(pattern), rangeEnd: '' };
  const key = bytesOf(pattern.slice(0, -1));
  return { key, rangeEnd: endOfPrefix(key) };
}

/** As `role get` prints it in v3. */
export function rangeText({ key, rangeEnd }: KeyRange): string {
  if (rangeEnd === '') return textOf(key);
  const prefix = key !== '' && endOfPrefix(key) === rangeEnd ? ` (prefix ${key})` : '';
  return textOf(`[${key}, ${rangeEnd === openEnd ? '<open ended>' : `${rangeEnd})`}${prefix}`);
}
