// Generalizes request names step by step, to find the requests that are alike across tests.
import { learnVocabulary } from '@corral/fault-proxy';
import type { KeyVocabulary, RecordedRequest } from '@corral/fault-proxy';

const uuidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
const longIdPattern = /\b(?=[a-z]*\d)[\da-z]{8,}\b/gi;
/** Matches a short hash, or the suffix that Kubernetes appends to a `generateName`, which has no vowels. */
export const generatedSuffixPattern = /(?<=-)(?:[bcdfghj-np-tv-xz24-9]{5}|[\da-f]{5,})(?![\da-z])/g;

/**
 * Learns which parts of the keys stay the same between runs, and which are random. With only one run there is
 * nothing to compare, so UUIDs, other long IDs and generated suffixes are assumed to be random. Thanks to this guess, most slow tests
 * need no second baseline run.
 */
export function inferVocabulary(
  runs: readonly { readonly seen: readonly RecordedRequest[] }[],
): KeyVocabulary {
  const traces = runs.map(({ seen }) => seen);
  const [trace] = traces;
  if (trace === undefined || traces.length > 1) return learnVocabulary(traces);
  const changeIds = (part: string): string =>
    part.replace(uuidPattern, '0').replace(longIdPattern, '0').replace(generatedSuffixPattern, '0');
  return learnVocabulary([trace, trace.map(({ parts }) => ({ parts: parts.map(changeIds) }))]);
}

/** Replaces numbers and IDs with `*`. */
export function maskIds(text: string): string {
  return text.replace(uuidPattern, '*').replace(/\b[a-z]*\d\w*/gi, '*');
}

/**
 * Like `maskIds`, but also replaces the name of the test. Many suites use it as a key prefix, to
 * keep their tests apart.
 */
export function generalizeName(name: string, testId: string | undefined): string {
  const testNames = (testId?.split(/::|[./#]| > /) ?? []).filter(
    (part, i, parts) => part.length > 3 && (i === parts.length - 1 || /^test./i.test(part)),
  );
  const withoutTest = testNames.reduceRight((text, testName) => {
    const literal = testName.replace(/[^\w ]/g, '\\$&');
    return text.replace(new RegExp(`(?<![a-z\\d])${literal}(?![a-z\\d])`, 'g'), '*');
  }, name);
  return maskIds(withoutTest).replace(/\*(?:[/.]\*)+/g, '*');
}

/** Like `generalizeName`, but keeps only the first two directories of each key: `Put jobs/running/`. */
export function getRequestShape(name: string, testId: string | undefined): string {
  return generalizeName(name, testId).replace(
    /(?<!\S)((?:\/v2\/keys)?\/?(?:[^/\s]*\/){1,2})\S*/g,
    '$1',
  );
}

/**
 * Returns a text that is equal for requests that most likely come from the same application code. For a conditional
 * request, the text is the operation with its condition. Other operations are less distinctive, so the first
 * directory of the key is added.
 */
export function getCallSite(
  request: Pick<RecordedRequest, 'parts'> | undefined,
  testId: string | undefined,
): string {
  const operation = request === undefined ? '' : getOperation(request);
  if (operation.includes(' if ')) return operation;
  const [directory = ''] = /^\/?[^/]+\//.exec(request?.parts[1] ?? '') ?? [];
  return `${operation} in ${generalizeName(directory, testId)}`;
}

/** Returns the call and its condition without any keys: `Txn: if * exists: delete *`. */
export function getOperation({ parts }: Pick<RecordedRequest, 'parts'>): string {
  return parts.map((part, i) => (i % 2 === 0 ? part : '*')).join('');
}
