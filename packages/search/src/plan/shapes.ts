// Names of requests with less and less detail, to tell which are alike across tests.
import { learnVocabulary } from '@corral/witness';
import type { RecordedRequest, KeyVocabulary } from '@corral/witness';

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
const longWithDigit = /\b(?=[a-z]*\d)[\da-z]{8,}\b/gi;

/**
 * What the keys of these runs have in common. A single run cannot show what is random, so UUIDs and other long ids are
 * taken for that: it saves most tests a second baseline run.
 */
export function vocabularyOf(
  runs: readonly { readonly seen: readonly RecordedRequest[] }[],
): KeyVocabulary {
  const [only, ...more] = runs.map(({ seen }) => seen);
  if (only === undefined || more.length > 0) return learnVocabulary(runs.map(({ seen }) => seen));
  const other = (part: string): string => part.replace(uuid, '0').replace(longWithDigit, '0');
  return learnVocabulary([only, only.map(({ parts }) => ({ parts: parts.map(other) }))]);
}

/** Without numbers and ids. */
export function masked(text: string): string {
  return text.replace(uuid, '*').replace(/\b[a-z]*\d\w*/gi, '*');
}

/** Of each key only the first two directories: `Put jobs/running/`. */
export function shapeOf(name: string): string {
  return masked(name).replace(/(?<!\S)(\/?(?:[^/\s]*\/){1,2})\S*/g, '$1');
}
