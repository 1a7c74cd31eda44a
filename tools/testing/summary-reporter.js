// A vitest reporter that collects the test counts, the reasons for skipped tests and the durations
// of the files. At exit it prints a summary, or writes the data to the file named by CORRAL_TEST_RESULTS
// if that is set. A test file that fails to load counts as one failed test.
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exclusionNotes } from './linux-only-tests.js';
import { formatSuiteSummary, writeResult } from './test-results.js';

/** @import { TestModule } from 'vitest/node' */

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
  #result = {
    passed: 0,
    failed: 0,
    skipped: 0,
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
      else if (result.passed + result.failed + result.skipped > 0)
        process.stdout.write(formatSuiteSummary(result));
    });
  }

  /** @param {readonly TestModule[]} testModules @param {readonly unknown[]} unhandledErrors */
  onTestRunEnd(testModules, unhandledErrors) {
    const result = this.#result;
    result.failed += unhandledErrors.length;
    for (const testModule of testModules) {
      const { collectDuration, duration } = testModule.diagnostic();
      result.durations[testModule.relativeModuleId] = (collectDuration + duration) / 1_000;
      result.failed += testModule.errors().length;
      for (const suite of testModule.children.allSuites()) result.failed += suite.errors().length;
      for (const test of testModule.children.allTests()) {
        const outcome = test.result();
        const { state } = outcome;
        if (state === 'skipped' && outcome.note !== undefined) this.#skipReasons.add(outcome.note);
        result[state === 'passed' || state === 'failed' ? state : 'skipped'] += 1;
        if (state === 'passed' && testModule.project.name === 'smoke')
          result.proven.push(test.fullName.replace(' > ', ' '));
      }
    }
  }
}

/** @param {string} dir */
function readNotes(dir) {
  return readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8').trimEnd());
}
