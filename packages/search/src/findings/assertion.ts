// What a failed run says of itself: which test, which assertion, and where.
import { findFailedTests, findFailureLocation, extractFailureMessage } from '../runners/output.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';

const linesMost = 10;

export type Assertion = {
  /** The id of the test; for a whole command, the names of the failed tests in its output. */
  readonly tests: readonly string[];
  readonly message: readonly string[];
  readonly file?: string | undefined;
  readonly line?: number | undefined;
};

export function assertionOf(run: TestRun): Assertion {
  const lines = getOutputLines(run);
  const tests = run.test === undefined ? findFailedTests(lines).toSorted() : [run.test];
  if (run.code === 0) return { tests, message: [] };
  const failure = run.result?.failure;
  if (failure === undefined) {
    const place = run.isHung ? undefined : findFailureLocation(lines);
    return { tests, message: extractFailureMessage(lines, linesMost), ...place };
  }
  const message = failure.message.split('\n').filter((line) => line.trim() !== '');
  return { tests, message: message.slice(0, linesMost), file: failure.file, line: failure.line };
}

export function placeOf({ file, line }: Assertion): string | undefined {
  return file === undefined || line === undefined ? file : `${file}:${line}`;
}
