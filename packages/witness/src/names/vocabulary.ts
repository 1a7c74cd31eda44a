// Learns which parts of keys are the same in every run. The other parts, such as random names or
// timestamps, are replaced with `*`.
import type { Parts } from './phrase.js';
import { keysOf, withKeys } from './phrase.js';
import type { Seen } from './seen.js';

/** The parts of keys that occurred in every run. It is plain data, so it can be saved in a file. */
export type Vocabulary = {
  /** Key prefixes that end at a segment boundary and occurred in every run, such as `queue` and `queue/0`. */
  readonly paths: readonly string[];
  /** The words without digits that occurred in every run. */
  readonly words: readonly string[];
};

/** Names requests by applying a vocabulary to their keys. */
export class Names {
  readonly #paths: ReadonlySet<string> | undefined;
  readonly #words: ReadonlySet<string>;

  /** Without a vocabulary, keys are left unmasked. */
  constructor(vocabulary?: Vocabulary) {
    this.#paths = vocabulary === undefined ? undefined : new Set(vocabulary.paths);
    this.#words = new Set(vocabulary?.words);
  }

  nameOf(parts: Parts): string {
    return this.known(parts).join('');
  }

  /** Replaces the parts of keys that are not in the vocabulary with `*`. */
  known(parts: Parts): Parts {
    const paths = this.#paths;
    if (paths === undefined) return parts;
    return withKeys(parts, (key) => {
      let path = '';
      for (const [index, part] of key.split('/').entries()) {
        const before = index === 0 ? '' : `${path}/`;
        path = before + (paths.has(before + part) ? part : shapeOf(part, this.#words));
      }
      return path;
    });
  }
}

/** Builds a vocabulary of what all baseline runs have in common. Each run is an array of recorded requests. */
export function learn(runs: readonly (readonly { readonly parts: Parts }[])[]): Vocabulary {
  const keys = runs.map((run) => {
    const all = run.flatMap(({ parts }) => keysOf(parts));
    return [...new Set(all)].map((key) => key.split('/'));
  });
  const words = inEach(
    keys.map((run) => {
      const all = run.flat().flatMap((part) => part.match(word) ?? []);
      return new Set(all.filter((one) => !digit.test(one)));
    }),
  );
  const paths: string[] = [];
  findPaths(keys, '', new Set(words), paths);
  return { paths: paths.sort(), words: [...words].sort() };
}

type KeysOfRuns = readonly (readonly (readonly string[])[])[];

const word = /\{lease\}|[\p{L}\p{N}]+/gu;
const digit = /\p{N}/u;

/**
 * Adds the key prefixes that all runs share to `paths`. The leading segments have been removed from
 * the keys, and are in `prefix`.
 */
function findPaths(
  runs: KeysOfRuns,
  before: string,
  words: ReadonlySet<string>,
  paths: string[],
): void {
  const parts = runs.map((keys) => new Set(keys.flatMap(([part]) => part ?? [])));
  const isNumbered = (part: string): boolean => digit.test(part);
  const numbered = parts.map((run) => [...run].filter(isNumbered).sort().join('/'));
  // Random numbers may coincide by chance, so numbered segments count only if all runs have exactly
  // the same ones.
  const hasNumbers = numbered.every((run) => run === numbered[0]);
  const common = inEach(parts).filter((part) => hasNumbers || !isNumbered(part));
  const known = new Set(common);
  const below = new Map<string, (readonly string[])[][]>();
  for (const [run, keys] of runs.entries()) {
    for (const [part, ...rest] of keys) {
      if (part === undefined) continue;
      const path = before + (known.has(part) ? part : shapeOf(part, words));
      const all = below.get(path) ?? runs.map(() => []);
      below.set(path, all);
      if (rest.length > 0) all[run]?.push(rest);
    }
  }
  for (const part of common) paths.push(before + part);
  for (const [path, keys] of below) {
    if (keys.some((run) => run.length > 0)) findPaths(keys, `${path}/`, words, paths);
  }
}

/** Masks a key segment that varies between runs, keeping the words that occur in every run. */
function shapeOf(part: string, words: ReadonlySet<string>): string {
  return part
    .replace(word, (one) => (one === '{lease}' || words.has(one) ? one : '*'))
    .replace(/\*(?:[^\p{L}\p{N}{}*]+\*)+/gu, '*');
}

function inEach(runs: readonly ReadonlySet<string>[]): readonly string[] {
  const [first = new Set<string>(), ...others] = runs;
  return [...first].filter((one) => others.every((run) => run.has(one)));
}

/** Returns a run's requests with the names and counts that they would have had with this vocabulary. */
export function namedBy(vocabulary: Vocabulary, run: readonly Seen[]): readonly Seen[] {
  const names = new Names(vocabulary);
  const counts = new Map<string, number>();
  return run.map((seen) => {
    const name = names.nameOf(seen.parts);
    const counted = seen.isSpared === true ? `\0${name}` : name;
    const count = (counts.get(counted) ?? 0) + 1;
    counts.set(counted, count);
    return { ...seen, name, count };
  });
}
