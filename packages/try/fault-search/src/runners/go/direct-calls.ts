// Rewrites test files that call `Reconcile` directly, so that Corral can call it again after a fault, as a manager
// would. The rewritten files go into an overlay for `go test`, and keep their line numbers.
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { readProjectFile } from '../files.js';
import { readPlugin } from '../plugins.js';
import { blankCommentsAndLiterals, listTestFiles } from './source.js';

const callPattern = /\.\s*Reconcile\(/g;
const identifierCharacter = /[\p{L}\p{N}_]/u;
/**
 * Matches the directories that are not searched for packages: those that Go's `./...` skips, and `node_modules`,
 * because of its size.
 */
const skippedDirPattern = /^([._]|(vendor|node_modules|testdata)$)/;

/** Whether a test file in the directory calls `Reconcile`. */
export function callsReconcile(directory: string): boolean {
  return (tryOrUndefined(() => listTestFiles(directory)) ?? []).some((file) => {
    const source = tryOrUndefined(() => readProjectFile(file).toString()) ?? '';
    return source.includes('Reconcile(') && wrapCalls(source) !== source;
  });
}

/** Lists `root` and the directories below it that may hold a package. */
export function listPackageDirs(root: string): readonly string[] {
  const entries = tryOrUndefined(() => readdirSync(root, { withFileTypes: true })) ?? [];
  const subdirs = entries.filter(
    (entry) => entry.isDirectory() && !skippedDirPattern.test(entry.name),
  );
  return [root, ...subdirs.flatMap(({ name }) => listPackageDirs(join(root, name)))];
}

/**
 * Rewrites the test files in `directories` to wrap their calls of `Reconcile`. Returns the content of each
 * changed or added file, by its path.
 */
export function wrapDirectCalls(
  directories: readonly string[],
  readSource: (path: string) => string,
): Map<string, string> {
  const files = new Map<string, string>();
  for (const path of directories.flatMap(listTestFiles)) {
    const source = readSource(path);
    const rewritten = wrapCalls(removeParallelism(source));
    if (rewritten === source) continue;
    const [clause = '', name] =
      /\bpackage\s+([^\s;]+)/.exec(blankCommentsAndLiterals(source)) ?? [];
    files.set(path, rewritten);
    // Add the file that defines `corralReconcile`. A directory can have two test packages, `x` and `x_test`, and
    // each needs its own copy.
    files.set(
      join(dirname(path), `corral_${name}_reconcile_test.go`),
      readPlugin('go/reconcile.go').replace(/^package corral$/m, clause),
    );
  }
  return files;
}

/** Turns each `r.Reconcile(...)` into `corralReconcile(r.Reconcile)(...)`. */
export function wrapCalls(source: string): string {
  const code = blankCommentsAndLiterals(source);
  const insertions = [...code.matchAll(callPattern)].flatMap(({ 0: call, index }) => [
    { offset: findOperandStart(code, index), text: 'corralReconcile(' },
    { offset: index + call.length - 1, text: ')' },
  ]);
  return insertions
    .toSorted((a, b) => b.offset - a.offset)
    .reduce(
      (result, { offset, text }) => result.slice(0, offset) + text + result.slice(offset),
      source,
    );
}

/**
 * Turns each statement `t.Parallel()` into `_ = t.Parallel`. If tests ran in parallel, the requests of one test
 * would be attributed to another test's call of `Reconcile`, and these calls would have no fixed order.
 */
export function removeParallelism(source: string): string {
  const code = blankCommentsAndLiterals(source);
  const names = new Set([...code.matchAll(/(\w+) \*testing\.T\b/g)].map(([, name]) => name));
  return source.replace(/\b(\w+)\.Parallel\(\)/g, (call, name: string, offset: number) => {
    const isStatement =
      code.startsWith(call, offset) && /[\n;{][ \t]*$/.test(code.slice(0, offset));
    return isStatement && names.has(name) ? `_ = ${name}.Parallel` : call;
  });
}

/** Returns the start of the expression that ends at `end`, such as `(&R{c})` or `suite.reconcilers[0]`. */
function findOperandStart(code: string, end: number): number {
  let start = end;
  for (let depth = 0; start > 0; start -= 1) {
    const character = code.charAt(start - 1);
    if (')]}'.includes(character)) depth += 1;
    else if (depth > 0) depth -= Number('([{'.includes(character));
    else if (character !== '.' && !identifierCharacter.test(character)) {
      // Skip whitespace that follows a dot, because a chain of calls may continue on the next line. Any other
      // character here marks the start of the expression.
      const before = code.slice(0, start).trimEnd();
      if (!before.endsWith('.')) break;
      start = before.length;
    }
  }
  return start;
}
