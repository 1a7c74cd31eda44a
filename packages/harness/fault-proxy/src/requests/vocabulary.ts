// Learns which parts of keys are the same in every run. The other parts, such as random names or
// timestamps, are replaced with `*`.
import type { LabelParts } from './request-label.js';
import { extractKeys, mapKeys } from './request-label.js';
import type { RecordedRequest } from './types.js';

/** The parts of keys that occurred in every run. It is plain data, so it can be saved in a file. */
export type KeyVocabulary = {
  /** Key prefixes that end at a segment boundary and occurred in every run, such as `queue` and `queue/0`. */
  readonly paths: readonly string[];
  /** The words without digits that occurred in every run. */
  readonly words: readonly string[];
};

export class RequestNamer {
  readonly #paths: ReadonlySet<string> | undefined;
  readonly #words: ReadonlySet<string>;

  /** Without a vocabulary, keys are left unmasked. */
  constructor(vocabulary?: KeyVocabulary) {
    this.#paths = vocabulary === undefined ? undefined : new Set(vocabulary.paths);
    this.#words = new Set(vocabulary?.words);
  }

  nameOf(parts: LabelParts): string {
    return this.mask(parts).join('');
  }

  mask(parts: LabelParts): LabelParts {
    const paths = this.#paths;
    if (paths === undefined) return parts;
    return mapKeys(parts, (key) => {
      let path = '';
      for (const [index, segment] of key.split('/').entries()) {
        const prefix = index === 0 ? '' : `${path}/`;
        path = prefix + (paths.has(prefix + segment) ? segment : maskSegment(segment, this.#words));
      }
      return path;
    });
  }
}

/** Collects what the keys of all baseline runs have in common. */
export function learnVocabulary(
  runs: readonly (readonly { readonly parts: LabelParts }[])[],
): KeyVocabulary {
  const keys = runs.map((run) => {
    const runKeys = run.flatMap(({ parts }) => extractKeys(parts));
    return [...new Set(runKeys)].map((key) => key.split('/'));
  });
  const words = intersect(
    keys.map((run) => {
      const runWords = run.flat().flatMap((segment) => segment.match(wordPattern) ?? []);
      return new Set(runWords.filter((word) => !digitPattern.test(word)));
    }),
  );
  const paths: string[] = [];
  collectCommonPaths(keys, '', new Set(words), paths);
  return { paths: paths.sort(), words: [...words].sort() };
}

type KeysByRun = readonly (readonly (readonly string[])[])[];

const wordPattern = /\{lease\}|[\p{L}\p{N}]+/gu;
const digitPattern = /\p{N}/u;

/**
 * Recursively adds the key prefixes that all runs share to `paths`. `runs` holds the remaining
 * segments of the keys under `prefix`.
 */
function collectCommonPaths(
  runs: KeysByRun,
  prefix: string,
  words: ReadonlySet<string>,
  paths: string[],
): void {
  const segmentsByRun = runs.map((keys) => new Set(keys.flatMap(([segment]) => segment ?? [])));
  const isNumbered = (segment: string): boolean => digitPattern.test(segment);
  const numbered = segmentsByRun.map((run) => [...run].filter(isNumbered).sort().join('/'));
  // Random numbers can match across runs by chance. So keep segments with digits only if every run
  // has exactly the same set of them.
  const hasStableNumbers = numbered.every((run) => run === numbered[0]);
  const common = intersect(segmentsByRun).filter(
    (segment) => hasStableNumbers || !isNumbered(segment),
  );
  const commonSet = new Set(common);
  const keysByPath = new Map<string, (readonly string[])[][]>();
  for (const [run, keys] of runs.entries()) {
    for (const [segment, ...rest] of keys) {
      if (segment === undefined) continue;
      const path = prefix + (commonSet.has(segment) ? segment : maskSegment(segment, words));
      const childKeys = keysByPath.getOrInsertComputed(path, () => runs.map(() => []));
      if (rest.length > 0) childKeys[run]?.push(rest);
    }
  }
  for (const segment of common) paths.push(prefix + segment);
  for (const [path, keys] of keysByPath) {
    if (keys.some((run) => run.length > 0)) collectCommonPaths(keys, `${path}/`, words, paths);
  }
}

/** Masks one segment of a key. The words that occur in every run are kept, and the others are replaced with `*`. */
function maskSegment(segment: string, words: ReadonlySet<string>): string {
  return segment
    .replace(wordPattern, (word) => (word === '{lease}' || words.has(word) ? word : '*'))
    .replace(/\*(?:[^\p{L}\p{N}{}*]+\*)+/gu, '*');
}

function intersect(runs: readonly ReadonlySet<string>[]): readonly string[] {
  const [first = new Set<string>(), ...others] = runs;
  return [...first].filter((value) => others.every((run) => run.has(value)));
}

/** Returns a run's requests with the names and counts that they would have had with this vocabulary. */
export function applyVocabulary(
  vocabulary: KeyVocabulary,
  run: readonly RecordedRequest[],
): readonly RecordedRequest[] {
  const namer = new RequestNamer(vocabulary);
  const counts = new Map<string, number>();
  return run.map((request) => {
    const name = namer.nameOf(request.parts);
    const countKey = request.isSpared === true ? `\0${name}` : name;
    const count = (counts.get(countKey) ?? 0) + 1;
    counts.set(countKey, count);
    return { ...request, name, count };
  });
}
