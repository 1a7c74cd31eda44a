// Surefire's patterns of classes and methods, as in -Dtest, includes and excludes.
import { TestListingError } from '../runner.js';
import type { Execution } from './build.js';

export type Selection = {
  hasClass(): boolean;
  hasMethod(method: string): boolean;
  /** The value of -Dtest for what is selected of this class, and of no other. */
  readonly selector: string;
};

type Pattern = { readonly classes: RegExp; readonly methods: readonly string[] };

const defaultIncludes = ['Test*', '*Test', '*Tests', '*TestCase'];
const defaultExcludes = ['*$*'];

/** `scanned` is the class that Surefire has to find: for a @Nested class, the outermost one. */
export function selectionOf(execution: Execution, className: string, scanned: string): Selection {
  const { wanted, unwanted } = patternsOf(execution);
  const matches = (name: string) => (pattern: Pattern) =>
    pattern.classes.test(name.replaceAll('.', '/'));
  const includes = wanted.filter(
    (pattern) => matches(className)(pattern) || matches(scanned)(pattern),
  );
  const excludes = unwanted.filter(matches(scanned));
  const isWhole = ({ methods }: Pattern): boolean => methods.length === 0;
  const covers = (method: string) => (pattern: Pattern) =>
    isWhole(pattern) ||
    pattern.methods.some((glob) => new RegExp(`^${sourceOf(glob)}$`).test(method));
  const methodsOf = (patterns: readonly Pattern[]): string =>
    patterns.flatMap(({ methods }) => methods).join('+');
  return {
    hasClass: () => includes.length > 0 && !excludes.some(isWhole),
    hasMethod: (method) => includes.some(covers(method)) && !excludes.some(covers(method)),
    selector: [
      includes.some(isWhole) ? className : `${className}#${methodsOf(includes)}`,
      ...(excludes.length === 0 ? [] : [`!${className}#${methodsOf(excludes)}`]),
      `!${className}$*`,
    ].join(','),
  };
}

/** -Dtest replaces both includes and excludes. */
function patternsOf({
  test,
  includes,
  excludes,
}: Execution): Record<'wanted' | 'unwanted', Pattern[]> {
  const isNegated = (text: string): boolean => text.startsWith('!');
  const given = test.length > 0 ? test : includes;
  const positive = given.filter((text) => !isNegated(text));
  const negative = given.filter(isNegated).map((text) => text.slice(1));
  if (test.length === 0) negative.push(...(excludes.length > 0 ? excludes : defaultExcludes));
  if (positive.length === 0) positive.push(...(given.length > 0 ? ['*'] : defaultIncludes));
  return { wanted: positive.map(parsePattern), unwanted: negative.map(parsePattern) };
}

function parsePattern(text: string): Pattern {
  if (text.includes('%regex['))
    throw new TestListingError(`Surefire's pattern ${text} is a regular expression`);
  const [classes = '', methods = ''] = text.split('#').map((part) => part.trim());
  const path = classes.replace(/\.(?:java|class|\*)$/, '').replaceAll('.', '/') || '*';
  return {
    classes: new RegExp(`(?:^|/)${sourceOf(path)}$`),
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

const sourceOf = (glob: string): string =>
  glob.replace(/\*\*\/?|[*?\\.+()|[\]{}^$]/g, (token) => wildcards[token] ?? `\\${token}`);
