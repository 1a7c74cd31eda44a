// What keys have in common from run to run. The rest of a key, such as a random name or a time, is `*`.
import type { Parts } from './phrase.js';
import { keysOf, withKeys } from './phrase.js';
import type { Seen } from './seen.js';

/** Plain data, which may be kept in a file. */
export type Vocabulary = {
  /** Beginnings of keys, up to the end of a part, that came in each run: `queue`, `queue/0`. */
  readonly paths: readonly string[];
  /** Words without digits that came in each run. */
  readonly words: readonly string[];
};

/** A vocabulary in use. */
export class Names {
  readonly #paths: ReadonlySet<string> | undefined;
  readonly #words: ReadonlySet<string>;

  /** Without a vocabulary, keys stay whole. */
  constructor(vocabulary?: Vocabulary) {
    this.#paths = vocabulary === undefined ? undefined : new Set(vocabulary.paths);
    this.#words = new Set(vocabulary?.words);
  }

  nameOf(parts: Parts): string {
    return this.known(parts).join('');
  }

  /** The parts with `*` for what is not known of their keys. */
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

/** From plain runs, each a list of what was seen: what came in each of them. */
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

/** Adds all common beginnings of these keys, whose first parts are cut off and are `prefix`. */
function findPaths(
  runs: KeysOfRuns,
  before: string,
  words: ReadonlySet<string>,
  paths: string[],
): void {
  const parts = runs.map((keys) => new Set(keys.flatMap(([part]) => part ?? [])));
  const isNumbered = (part: string): boolean => digit.test(part);
  const numbered = parts.map((run) => [...run].filter(isNumbered).sort().join('/'));
  // Random numbers may meet by chance: numbers count only where all runs have the same ones.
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

/** A part of a key that is not the same in each run, with the words that are. */
function shapeOf(part: string, words: ReadonlySet<string>): string {
  return part
    .replace(word, (one) => (one === '{lease}' || words.has(one) ? one : '*'))
    .replace(/\*(?:[^\p{L}\p{N}{}*]+\*)+/gu, '*');
}

function inEach(runs: readonly ReadonlySet<string>[]): readonly string[] {
  const [first = new Set<string>(), ...others] = runs;
  return [...first].filter((one) => others.every((run) => run.has(one)));
}

/** The requests of a run, with the names and counts that they would have had with this vocabulary. */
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
