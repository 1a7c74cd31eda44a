// Recognizes harmless field changes. A correct operator may record that it had to retry, for example in a counter
// or a status message.
import { injectedMark } from '@corral/fault-proxy';
import { unset } from './objects.js';
import { lostResponsePattern } from './sender.js';

const durationPattern = /^"([\d.]+(h|m|s|ms|µs|ns))+"$/;
/** Matches a status field whose name says that it records the past, such as `failures[0]` or `lastFailure`. */
const historyPathPattern =
  /^status\..*(history|(failures|errors|events|attempts)\[|(last|previous|recent)fail)/i;

/** Whether a correct operator could have changed the field at `path` this way. `expected` and `actual` are JSON. */
export function isMinorChange(path: string, expected: string, actual: string): boolean {
  if (expected === unset && historyPathPattern.test(path)) return true;
  if (hasInjectedError(actual)) return false;
  if (/(message|reason)$/i.test(path)) return true;
  const isBookkeeping = /^(status|metadata\.annotations)\./.test(path);
  const hasGrown = parseNumber(actual) > parseNumber(expected);
  if (isBookkeeping && (hasGrown || durationPattern.test(actual))) return true;
  if (expected !== unset) return false;
  // Treat a new list entry as a harmless history record. The exception is a new condition with the status True.
  if (path.includes('[')) return !(/conditions\[.*\]\.status$/.test(path) && actual === '"True"');
  return ['"<time>"', '0', 'false'].includes(actual);
}

/**
 * Returns a function that tells whether a field is inside a status list that is longer than in the baseline
 * runs. Such a list is assumed to be a history, in which one new entry can shift all the others. There is one
 * exception: a list that is empty in the baseline runs does not record successes, so the function returns false
 * for a field in it that contains the injected error.
 */
export function createHistoryFieldMatcher(
  actualPaths: readonly string[],
  baselinePaths: readonly string[],
): (path: string, actual: string) => boolean {
  const baselineEntries = new Set(baselinePaths.map(getEntryPath));
  const longerLists = new Set(
    actualPaths
      .filter((path) => !baselineEntries.has(getEntryPath(path)))
      .flatMap((path) => getStatusListPath(path) ?? []),
  );
  return (path, actual) => {
    const list = getStatusListPath(path) ?? '';
    return (
      longerLists.has(list) && (baselineEntries.has(`${list}[0]`) || !hasInjectedError(actual))
    );
  };
}

function hasInjectedError(json: string): boolean {
  return json.includes(injectedMark) || lostResponsePattern.test(json);
}

function parseNumber(json: string): number {
  return json === unset ? 0 : Number(json.replaceAll('"', ''));
}

function getEntryPath(path: string): string {
  return path.slice(0, path.indexOf(']') + 1);
}

function getStatusListPath(path: string): string | undefined {
  return /^(status\.[^[]*)\[\d+\]/.exec(path)?.[1];
}
