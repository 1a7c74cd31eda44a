// Go's -run and -skip: alternatives, each with one regular expression for each level of a test's name.
import { TestListingError } from '../runner.js';

export type Filter = {
  /** Whether the command runs this top-level test. */
  selects(name: string): boolean;
  /** The -run that selects this test alone, and of its subtests those that the user's -run does. */
  patternFor(name: string): string;
};

type Level = { readonly source: string; readonly pattern: RegExp };

export function parseFilter({ run, skip }: { run: string; skip: string }): Filter {
  const wanted = alternativesOf(run);
  const skipped = skip === '' ? [] : alternativesOf(skip);
  const matching = (alternatives: readonly Level[][], parts: readonly string[]): Level[][] =>
    alternatives.filter((levels) =>
      parts.every((part, i) => levels[i]?.pattern.test(part) ?? true),
    );
  return {
    // Go asks only the first matching alternative of -skip whether it means the whole test.
    selects: (name) =>
      matching(wanted, [name]).length > 0 && matching(skipped, [name])[0]?.length !== 1,
    patternFor(name) {
      const parts = name.split('/');
      const exact = parts.map((part) => `^${quoted(part)}$`);
      const below = matching(wanted, parts).map((levels) =>
        levels.slice(parts.length).map(({ source }) => source),
      );
      const patterns = (below.length > 0 ? below : [[]]).map((rest) =>
        [...exact, ...rest].join('/'),
      );
      return [...new Set(patterns)].join('|');
    },
  };
}

const quoted = (text: string): string => text.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&');

/** `|` and `/` split only outside of brackets and parentheses, as in Go's package testing. */
function alternativesOf(filter: string): Level[][] {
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
    levels.push(levelOf(source));
    source = '';
    if (token === '|') {
      alternatives.push(levels);
      levels = [];
    }
  }
  return [...alternatives, [...levels, levelOf(source)]];
}

/** Refuses the syntax that JavaScript would read differently. */
function levelOf(source: string): Level {
  const refusal = new TestListingError(
    `the filter ${source} is invalid, or uses Go-specific regular expression syntax`,
  );
  if (/\\[pPQ]|\\x\{|\[:\^?\w+:\]/.test(source)) throw refusal;
  const translated = source
    .replace(/^\(\?i\)/, '')
    .replace(/\\./g, (escape) => ({ '\\A': '^', '\\z': '$' })[escape] ?? escape)
    // Go does so in names and in filters.
    .replace(/\s/g, '_');
  try {
    return { source, pattern: new RegExp(translated, source.startsWith('(?i)') ? 'i' : '') };
  } catch {
    throw refusal;
  }
}
