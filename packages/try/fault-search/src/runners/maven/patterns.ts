// Implements Surefire's patterns for classes and methods, as in -Dtest, includes and excludes.
import { TestListingError } from '../runner.js';
import type { Execution } from './build.js';

type Selection = {
  hasClass(): boolean;
  hasMethod(method: string): boolean;
  /** The value of -Dtest that runs the selected methods of only this class. */
  readonly selector: string;
};

type Pattern = { readonly classes: RegExp; readonly methods: readonly string[] };

const defaultIncludes = ['Test*', '*Test', '*Tests', '*TestCase'];
const defaultExcludes = ['*$*'];

/**
 * Applies Surefire's patterns to a class, and returns which of its methods they select. `scanned` is the class that
 * Surefire finds when it scans for tests. For a @Nested class, that is the outermost class. Otherwise, it equals
 * `className`.
 */
export function selectTests(execution: Execution, className: string, scanned: string): Selection {
  const { included, excluded } = parsePatterns(execution);
  const matches = (name: string) => (pattern: Pattern) =>
    pattern.classes.test(name.replaceAll('.', '/'));
  const includes = included.filter(
    (pattern) => matches(className)(pattern) || matches(scanned)(pattern),
  );
  const excludes = excluded.filter(matches(scanned));
  const isWholeClass = ({ methods }: Pattern): boolean => methods.length === 0;
  const covers = (method: string) => (pattern: Pattern) =>
    isWholeClass(pattern) ||
    pattern.methods.some((glob) => new RegExp(`^${globToRegExp(glob)}$`).test(method));
  const joinMethods = (patterns: readonly Pattern[]): string =>
    patterns.flatMap(({ methods }) => methods).join('+');
  return {
    hasClass: () => includes.length > 0 && !excludes.some(isWholeClass),
    hasMethod: (method) => includes.some(covers(method)) && !excludes.some(covers(method)),
    selector: [
      includes.some(isWholeClass) ? className : `${className}#${joinMethods(includes)}`,
      ...(excludes.length === 0 ? [] : [`!${className}#${joinMethods(excludes)}`]),
      `!${className}$*`,
    ].join(','),
  };
}

/** Returns the patterns that are in effect. If -Dtest is given, it replaces both includes and excludes. */
function parsePatterns({
  test,
  includes,
  excludes,
}: Execution): Record<'included' | 'excluded', Pattern[]> {
  const isNegated = (text: string): boolean => text.startsWith('!');
  const configured = test.length > 0 ? test : includes;
  const positive = configured.filter((text) => !isNegated(text));
  const negative = configured.filter(isNegated).map((text) => text.slice(1));
  if (test.length === 0) negative.push(...(excludes.length > 0 ? excludes : defaultExcludes));
  if (positive.length === 0) positive.push(...(configured.length > 0 ? ['*'] : defaultIncludes));
  return { included: positive.map(parsePattern), excluded: negative.map(parsePattern) };
}

function parsePattern(text: string): Pattern {
  if (text.includes('%regex['))
    throw new TestListingError(`Surefire's pattern ${text} is a regular expression`);
  const [classes = '', methods = ''] = text.split('#').map((part) => part.trim());
  const path = classes.replace(/\.(?:java|class|\*)$/, '').replaceAll('.', '/') || '*';
  return {
    classes: new RegExp(`(?:^|/)${globToRegExp(path)}$`),
    methods: methods
      .split('+')
      .map((method) => method.trim())
      .filter(Boolean),
  };
}

const wildcards: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
};

const globToRegExp = (glob: string): string =>
  glob.replace(/\*\*\/?|[*?\\.+()|[\]{}^$]/g, (token) => wildcards[token] ?? `\\${token}`);
