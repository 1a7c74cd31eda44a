// The differences of a field that a correct operator may cause, since it records that it had to retry.
import { injectedMark } from '@corral/witness';
import { unset } from './objects.js';

const duration = /^"([\d.]+(h|m|s|ms|µs|ns))+"$/;

/** The values are JSON. */
export function isMinor(path: string, expected: string, actual: string): boolean {
  if (actual.includes(injectedMark) && !path.includes('[')) return false;
  if (/(message|reason)$/i.test(path)) return !actual.includes(injectedMark);
  const numberIn = (value: string): number =>
    value === unset ? 0 : Number(value.replaceAll('"', ''));
  const isRecord = /^(status|metadata\.annotations)\./.test(path);
  if (isRecord && (numberIn(actual) > numberIn(expected) || duration.test(actual))) return true;
  if (expected !== unset) return false;
  // A new entry in a list is a history, unless it is a condition that holds.
  if (path.includes('[')) return !(/conditions\[.*\]\.status$/.test(path) && actual === '"True"');
  return ['"<time>"', '0', 'false'].includes(actual);
}

/** Tells the paths within a list of the status that has more entries than usual: they may all have moved. */
export function longerHistoriesIn(
  actual: readonly string[],
  usual: readonly string[],
): (path: string) => boolean {
  const listOf = (path: string): string | undefined => /^(status\.[^[]*)\[\d+\]/.exec(path)?.[1];
  const entryOf = (path: string): string => path.slice(0, path.indexOf(']') + 1);
  const entries = new Set(usual.map(entryOf));
  const longer = new Set(
    actual.flatMap((path) => (entries.has(entryOf(path)) ? [] : (listOf(path) ?? []))),
  );
  return (path) => longer.has(listOf(path) ?? '');
}
