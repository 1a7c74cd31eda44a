// Stores the result of a test run in a file, and formats the summary that ends the output.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * @typedef {{
 *   readonly passed: number,
 *   readonly skipped: number,
 *   readonly failures: readonly string[],
 *   readonly proven: readonly string[],
 *   readonly notTested: readonly string[],
 *   readonly durations: import('./durations.js').Durations,
 * }} Result `proven` lists the names of the passed tests in the `smoke` vitest project
 */

/**
 * Returns the result of a run that failed before any test could report.
 *
 * @param {string} failure
 * @returns {Result}
 */
export function createFailedResult(failure) {
  return { ...mergeResults([]), failures: [failure] };
}

/** @param {string} file @param {Result} result */
export function writeResult(file, result) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify(result)}\n`);
}

/** @param {string} file @returns {Result} */
export function readResult(file) {
  return existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : createFailedResult('a test run ended without a result');
}

/** @param {readonly Result[]} results @returns {Result} */
export function mergeResults(results) {
  /** @param {'passed' | 'skipped'} key */
  const sum = (key) => results.reduce((total, result) => total + result[key], 0);
  return {
    passed: sum('passed'),
    skipped: sum('skipped'),
    failures: results.flatMap(({ failures }) => failures),
    proven: results.flatMap(({ proven }) => proven),
    notTested: results.flatMap(({ notTested }) => notTested),
    durations: Object.fromEntries(results.flatMap(({ durations }) => Object.entries(durations))),
  };
}

const maxListedFailures = 20;

/**
 * Formats the summary of a test run. It lists each distinct skip reason and the passed smoke tests,
 * and ends with "N passed, N failed[, N skipped]". It also repeats the failures, because their
 * details can be thousands of lines earlier in a CI log. With `isPartialRun`, it says how to run the
 * remaining tests.
 *
 * @param {Result} result
 * @param {boolean} isPartialRun
 */
export function formatSummary(result, isPartialRun) {
  const { passed, skipped, failures, proven, notTested } = result;
  const unlistedCount = failures.length - maxListedFailures;
  const runAllHint =
    '`npm run test:all` also runs the other tiers, including the tests that start processes.';
  return [
    ...[...new Set(notTested)].sort(),
    ...proven.map((name) => `verified: ${name}`),
    ...(isPartialRun ? [runAllHint] : []),
    ...failures.slice(0, maxListedFailures).map((failure) => `failed: ${failure}`),
    ...(unlistedCount > 0 ? [`failed: ${unlistedCount} more`] : []),
    `${passed} passed, ${failures.length} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`,
  ]
    .map((line) => `${line}\n`)
    .join('');
}

/**
 * Formats the summary of a plain vitest run, such as the failover suite. If whole components were
 * skipped, the last line names them, so that nobody takes the counts for a full pass.
 *
 * @param {Result} result
 * @param {number} extras The number of tests that were skipped because they test one of Corral's extras
 */
export function formatSuiteSummary(result, extras = 0) {
  const prefix = 'not covered: ';
  const notTested = result.notTested.filter((note) => !note.startsWith(prefix));
  const subjects = result.notTested
    .filter((note) => note.startsWith(prefix))
    .map((note) => note.slice(prefix.length));
  const lastLine = subjects.length === 0 ? '' : `${prefix}${subjects.sort().join(', ')}\n`;
  const summary = formatSummary({ ...result, notTested }, false) + lastLine;
  return extras === 0 ? summary : `${summary.trimEnd()} (${extras} skipped as Corral's extras)\n`;
}
