// A vitest reporter that collects the test counts, the failures, the reasons for skipped tests and the
// durations of the files. At exit it prints a summary, or writes the data to the file named by
// CORRAL_TEST_RESULTS if that is set. A test file that fails to load counts as one failed test.
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exclusionNotes } from './linux-only-tests.js';
import { formatSuiteSummary, writeResult } from './test-results.js';

/** @import { SerializedError, TestModule } from 'vitest/node' */

export default class SummaryReporter {
  // The directory in which tests leave notes about what they could not test. Worker processes find
  // it through the inherited environment variable.
  #notesDir = (process.env['CORRAL_NOT_TESTED'] = mkdtempSync(join(tmpdir(), 'corral-notes-')));
  /**
   * The reasons that tests passed to `skip`.
   *
   * @type {Set<string>}
   */
  #skipReasons = new Set();
  #skippedExtras = 0;
  #result = {
    passed: 0,
    skipped: 0,
    failures: /** @type {string[]} */ ([]),
    proven: /** @type {string[]} */ ([]),
    durations: /** @type {Record<string, number>} */ ({}),
  };

  constructor() {
    // Some tests drop their privileges.
    chmodSync(this.#notesDir, 0o1777);
    const file = process.env['CORRAL_TEST_RESULTS'];
    // Unset the variable, so that a vitest run started by a test does not write to the same file.
    delete process.env['CORRAL_TEST_RESULTS'];
    process.prependListener('exit', () => {
      const notTested = [...readNotes(this.#notesDir), ...this.#skipReasons, ...exclusionNotes];
      rmSync(this.#notesDir, { recursive: true });
      const result = { ...this.#result, notTested };
      if (file !== undefined) writeResult(file, result);
      else if (result.passed + result.failures.length + result.skipped > 0)
        process.stdout.write(formatSuiteSummary(result, this.#skippedExtras));
    });
  }

  /** @param {readonly TestModule[]} testModules @param {readonly SerializedError[]} unhandledErrors */
  onTestRunEnd(testModules, unhandledErrors) {
    // In watch mode, the summary describes the last run.
    Object.assign(this.#result, { passed: 0, skipped: 0, failures: [], proven: [] });
    this.#skippedExtras = 0;
    const result = this.#result;
    for (const error of unhandledErrors) this.#addFailure('unhandled error', error);
    for (const testModule of testModules) {
      const file = testModule.relativeModuleId;
      const { collectDuration, duration } = testModule.diagnostic();
      result.durations[file] = (collectDuration + duration) / 1_000;
      for (const error of testModule.errors()) this.#addFailure(file, error);
      for (const suite of testModule.children.allSuites())
        for (const error of suite.errors()) this.#addFailure(`${file} > ${suite.fullName}`, error);
      for (const test of testModule.children.allTests()) {
        const outcome = test.result();
        const { state } = outcome;
        if (state === 'skipped' && outcome.note !== undefined) this.#skipReasons.add(outcome.note);
        if (state === 'skipped' && outcome.note?.startsWith('an extra of '))
          this.#skippedExtras += 1;
        if (state === 'failed') this.#addFailure(`${file} > ${test.fullName}`, outcome.errors[0]);
        else result[state === 'passed' ? state : 'skipped'] += 1;
        if (state === 'passed' && testModule.project.name === 'smoke')
          result.proven.push(test.fullName.replace(' > ', ' '));
      }
    }
    result.failures.sort();
  }

  /** @param {string} location @param {SerializedError | undefined} error */
  #addFailure(location, error) {
    const [firstLine = ''] = String(error?.message ?? 'no message').split('\n');
    this.#result.failures.push(`${location}: ${firstLine.slice(0, 300)}`);
  }
}

/** @param {string} dir */
function readNotes(dir) {
  return readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8').trimEnd());
}
