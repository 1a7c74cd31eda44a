// Extracts which test failed, why and where, from the runner's report or else from the output.
import { extractFailureMessage, findFailedTests, findFailureLocation } from '../runners/output.js';
import { getOutputLines } from './test-run.js';
import type { TestRun } from './test-run.js';

const messageLinesMax = 10;

type FailureSummary = {
  /** The ID of the test that ran. If the whole command ran, these are the names of the failed tests in its output. */
  readonly tests: readonly string[];
  /** The lines of the failure message. Empty if the run passed. */
  readonly message: readonly string[];
  readonly file?: string | undefined;
  readonly line?: number | undefined;
};

export function summarizeFailure(run: TestRun): FailureSummary {
  const lines = getOutputLines(run);
  const tests = run.test === undefined ? findFailedTests(lines).toSorted() : [run.test];
  if (run.code === 0) return { tests, message: [] };
  const failure = run.result?.failure;
  if (failure === undefined) {
    const location = run.isHung ? undefined : findFailureLocation(lines);
    return { tests, message: extractFailureMessage(lines, messageLinesMax), ...location };
  }
  const { file, line } = failure;
  const message = failure.message.split('\n').filter((text) => text.trim() !== '');
  return { tests, message: message.slice(0, messageLinesMax), file, line };
}

export function formatLocation({ file, line }: FailureSummary): string | undefined {
  return file === undefined || line === undefined ? file : `${file}:${line}`;
}
