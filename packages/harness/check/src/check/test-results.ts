// Saves the histories and reports of a failed vitest test. The first report is at the top of the
// test's directory, later ones are in `report-N`, and those of a retry are below `attempt-N`. The
// reports of earlier runs are removed before anything is saved.
import { readdirSync, rmSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { History } from '@corral/history-checker';
import { Redactor, errorMessage, tryOrUndefined } from '@corral/kit';
import type { RunnerTestCase } from 'vitest';
import { shiftToZero } from './histories.js';
import { historyFileName, writeResults } from '../report/results-dir.js';
import { locateTestResults, seed } from './test-location.js';
import { noFacts } from '../report/report.js';
import type { CheckResult } from '../report/report.js';

/**
 * Matches the files that this module and the test's cluster monitor write. Any other file belongs to the
 * user, and is never removed.
 */
const ownFilePattern = /^((timeline|raft)\.html|(history|events)\.ndjson|repro\.sh|members\.log)$/;
const ownDirPattern = /^((report|attempt|workload)-\d+|v[23]-client|events)$/;

const headlineLengthMax = 500;

type TestFailure = {
  readonly message: string;
  /** The result of checking the history after `shiftToZero`, if it is already known. */
  readonly result?: CheckResult;
  /** Identifies the failure. Saving another failure with the same key overwrites the earlier report. */
  readonly key?: unknown;
};

/** The results of each attempt of each test. For failures outside of a test, the key is the test file's path. */
const attemptsByTest = new Map<RunnerTestCase | string, Map<string, TestResults>>();

/**
 * Returns the `TestResults` of the test's current attempt. The first call for a test removes the reports that
 * earlier runs left on disk.
 */
export function openTestResults(test: RunnerTestCase | string): TestResults {
  const [testPath, task] = typeof test === 'string' ? [test] : [test.file.filepath, test];
  const { dir, reproduceCommand } = locateTestResults(testPath, task);
  const attempts = attemptsByTest.getOrInsert(test, new Map());
  if (attempts.size === 0) removeReports(dir);
  const attemptDir = attempts.size === 0 ? dir : join(dir, `attempt-${attempts.size + 1}`);
  return attempts.getOrInsert(identifyAttempt(task), new TestResults(attemptDir, reproduceCommand));
}

/** Returns a key that is different for each retry and repeat of a test. */
function identifyAttempt(task: RunnerTestCase | undefined): string {
  return [task?.result?.repeatCount, task?.result?.retryCount].join();
}

/** Returns the first line of an error message, shortened and without colors or secrets, for use as a report's headline. */
export function toHeadline(message: string): string {
  const [firstLine = ''] = stripVTControlCharacters(message).trim().split('\n');
  return new Redactor().redact(firstLine).slice(0, headlineLengthMax);
}

export class TestResults {
  readonly dir: string;
  readonly reproduceCommand: string;
  readonly #reportDirs = new Map<unknown, string>();
  /**
   * How many operations each history had when it was last saved. The key is the `operations` array, because
   * all snapshots of a workload's history share that one growing array.
   */
  readonly #savedCounts = new WeakMap<History['operations'], number>();

  constructor(dir: string, reproduceCommand: string) {
    this.dir = dir;
    this.reproduceCommand = reproduceCommand;
  }

  /** The last line of a failure message, which shows the command that reproduces the test. */
  get reproduceLine(): string {
    return `\n  reproduce  ${this.reproduceCommand}`;
  }

  /**
   * Saves `history` and its report, and returns lines with their paths for the failure message. Never throws,
   * because an error here would hide the test's own failure.
   */
  save(history: History, { message, result, key = Symbol() }: TestFailure): string {
    const { size } = this.#reportDirs;
    const dir = this.#reportDirs.getOrInsert(
      key,
      size === 0 ? this.dir : join(this.dir, `report-${size + 1}`),
    );
    try {
      const details = { seed, testFailure: toHeadline(message), repeat: this.reproduceCommand };
      const reportPath = writeResults(dir, shiftToZero(history), { ...noFacts, details }, result);
      this.#savedCounts.set(history.operations, history.operations.length);
      return `\n  report     ${reportPath}\n  history    ${join(dir, historyFileName)}`;
    } catch (error) {
      return `\n  cannot save the history in ${dir}: ${errorMessage(error)}`;
    }
  }

  isSaved({ operations }: History): boolean {
    return this.#savedCounts.get(operations) === operations.length;
  }
}

function removeReports(dir: string): void {
  for (const entry of tryOrUndefined(() => readdirSync(dir, { withFileTypes: true })) ?? []) {
    const path = join(dir, entry.name);
    if (entry.isDirectory() && ownDirPattern.test(entry.name)) {
      removeReports(path);
      tryOrUndefined(() => rmdirSync(path));
    } else if (ownFilePattern.test(entry.name)) tryOrUndefined(() => rmSync(path));
  }
}
