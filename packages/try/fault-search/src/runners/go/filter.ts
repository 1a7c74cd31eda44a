// Implements Go's -run and -skip flags. A filter such as `TestA/x|TestB` consists of alternatives, separated by
// `|`. Each alternative has one pattern for each level of a test's name, separated by `/`.
import { escapeRegExp } from '@corral/kit';
import { TestListingError } from '../runner.js';

export type Filter = {
  /** Whether the command runs this top-level test. */
  selects(name: string): boolean;
  /** Returns a -run value that selects only this test, and those of its subtests that the user's -run selects. */
  patternFor(name: string): string;
};

type Level = { readonly source: string; readonly pattern: RegExp };

export function parseFilter({ run, skip }: { run: string; skip: string }): Filter {
  const included = parseAlternatives(run);
  const skipped = skip === '' ? [] : parseAlternatives(skip);
  const findMatching = (alternatives: readonly Level[][], parts: readonly string[]): Level[][] =>
    alternatives.filter((levels) =>
      parts.every((part, i) => levels[i]?.pattern.test(part) ?? true),
    );
  return {
    // Select a test that matches -run, unless a -skip pattern with one level matches it. A pattern with more
    // levels, such as `TestA/x`, only skips subtests. As in Go, the first matching alternative of -skip decides.
    selects: (name) =>
      findMatching(included, [name]).length > 0 && findMatching(skipped, [name])[0]?.length !== 1,
    patternFor(name) {
      const parts = name.split('/');
      const exact = parts.map((part) => `^${escapeRegExp(part)}$`);
      const deeperLevels = findMatching(included, parts).map((levels) =>
        levels.slice(parts.length).map(({ source }) => source),
      );
      const patterns = (deeperLevels.length > 0 ? deeperLevels : [[]]).map((rest) =>
        [...exact, ...rest].join('/'),
      );
      return [...new Set(patterns)].join('|');
    },
  };
}

/** Splits a filter at `|` and then at `/`. As in Go, separators inside brackets or parentheses are ignored. */
function parseAlternatives(filter: string): Level[][] {
  const alternatives: Level[][] = [];
  let levels: Level[] = [];
  let source = '';
  let brackets = 0;
  let parentheses = 0;
  for (const token of filter.match(/\\?./gs) ?? []) {
    if (token === '[') brackets += 1;
    if (token === ']') brackets = Math.max(0, brackets - 1);
    if (token === '(' && brackets === 0) parentheses += 1;
    if (token === ')' && brackets === 0) parentheses -= 1;
    if (brackets !== 0 || parentheses !== 0 || (token !== '/' && token !== '|')) {
      source += token;
      continue;
    }
    levels.push(parseLevel(source));
    source = '';
    if (token === '|') {
      alternatives.push(levels);
      levels = [];
    }
  }
  return [...alternatives, [...levels, parseLevel(source)]];
}

/** Converts a Go regular expression to JavaScript. Throws if it has syntax that JavaScript would read differently. */
function parseLevel(source: string): Level {
  const error = new TestListingError(
    `the filter ${source} is invalid, or uses Go-specific regular expression syntax`,
  );
  if (/\\[pPQ]|\\x\{|\[:\^?\w+:\]/.test(source)) throw error;
  const translated = source
    .replace(/^\(\?i\)/, '')
    .replace(/\\./g, (escape) => ({ '\\A': '^', '\\z': '$' })[escape] ?? escape)
    // Go replaces whitespace with underscores, in both test names and filters.
    .replace(/\s/g, '_');
  try {
    return { source, pattern: new RegExp(translated, source.startsWith('(?i)') ? 'i' : '') };
  } catch {
    throw error;
  }
}
