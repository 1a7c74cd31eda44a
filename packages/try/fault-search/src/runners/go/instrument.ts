// Rewrites Go's `testing` package and the test files, so that they call the plug-in in plugins/go/testing.go. Every
// line keeps its number.
import { dirname, join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { readPlugin } from '../plugins.js';
import { blankCommentsAndLiterals, listTestFiles } from './source.js';

/** The statement to insert at the start of each function of the `testing` package. */
const hooks: readonly (readonly [signature: string, statement: string])[] = [
  ['tRunner', 'corralStart(t, fn)'],
  ['(c *common) runCleanup', 'corralCleanup(c)'],
  ['(c *common) Fail', 'corralFail(c, "")'],
  ['(c *common) Error', 'corralFail(c, fmt.Sprintln(args...))'],
  ['(c *common) Fatal', 'corralFail(c, fmt.Sprintln(args...))'],
  ['(c *common) Errorf', 'corralFail(c, fmt.Sprintf(format, args...))'],
  ['(c *common) Fatalf', 'corralFail(c, fmt.Sprintf(format, args...))'],
];

/**
 * Adds the plug-in's hooks to Go's `testing` package and to the test files in `directories`. Returns the content
 * of each changed or added file, by its path. Throws if the `testing` package is not as expected.
 */
export function instrumentTests(
  goRoot: string,
  directories: readonly string[],
  readSource: (path: string) => string,
): Map<string, string> {
  const testingFile = join(goRoot, 'src/testing/testing.go');
  const testing = hooks.reduce((source, [signature, statement]) => {
    const start = source.indexOf(`\nfunc ${signature}(`);
    if (start === -1) throw new Error(`${testingFile} has no function ${signature}`);
    const end = source.indexOf('\n', start + 1);
    return `${source.slice(0, end)} ${statement}${source.slice(end)}`;
  }, readSource(testingFile));
  const files = new Map([
    [testingFile, testing],
    [join(dirname(testingFile), 'corral.go'), readPlugin('go/testing.go')],
  ]);
  for (const path of directories.flatMap((dir) => tryOrUndefined(() => listTestFiles(dir)) ?? [])) {
    const source = tryOrUndefined(() => readSource(path)) ?? '';
    const rewritten = deferCleanupHooks(source);
    if (rewritten !== source) files.set(path, rewritten);
  }
  return files;
}

/**
 * Rewrites a test file so that the plug-in can delay the test just before its cleanup. A deferred hook is
 * inserted after each `defer` statement, so that the hook runs before all deferred calls. A test method of a
 * suite also gets the hook at its start, because the suite tears down as soon as the method returns. No hook
 * follows a deferred `Unlock`, because the application may need that mutex while the test is delayed.
 */
export function deferCleanupHooks(source: string): string {
  const code = blankCommentsAndLiterals(source);
  const hook = 'defer corralTesting.CorralCleanup()()';
  const insertions = [
    ...code.matchAll(/\bdefer\b(?! [\w.]+\.R?Unlock\(\))|^func \([^)]*\) Test\w*\(\) \{/gm),
  ].map(({ 0: match, index }) =>
    match === 'defer'
      ? { offset: findStatementEnd(code, index), text: `; ${hook}` }
      : { offset: index + match.length, text: ` ${hook};` },
  );
  const clause = /\bpackage\s+[^\s;]+/.exec(code);
  if (insertions.length === 0 || clause === null) return source;
  return [
    ...insertions,
    { offset: clause.index + clause[0].length, text: '; import corralTesting "testing"' },
  ]
    .sort((a, b) => b.offset - a.offset)
    .reduce(
      (result, { offset, text }) => result.slice(0, offset) + text + result.slice(offset),
      source,
    );
}

/**
 * Returns the offset at which the `defer` statement at `start` ends. That is after the first `)` that closes all
 * open brackets, and is followed by a line break, `;` or `}`.
 */
function findStatementEnd(code: string, start: number): number {
  let end = start;
  for (let depth = 0; end < code.length;) {
    const character = code.charAt(end++);
    depth += Number('([{'.includes(character)) - Number(')]}'.includes(character));
    if (depth === 0 && character === ')' && /^[ \t\r]*(?:[\n;}]|$)/.test(code.slice(end))) break;
  }
  return end;
}
