// Saves the histories and reports of a failed vitest test. The first report is at the top of the
// test's directory, later ones are in `report-N`, and those of a retry are below `attempt-N`. The
// reports of earlier runs are removed before anything is saved.
import { readdirSync, rmSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { History } from '@corral/history-checker';
import { errorMessage, tryOrUndefined } from '@corral/kit';
import type { RunnerTestCase } from 'vitest';
import { shiftToZero } from './histories.js';
import { historyFileName, writeResults } from './results-dir.js';
import { locateTestResults, seed } from './test-location.js';
import { evaluateHistory } from './verdict.js';
import type { CheckResult } from './verdict.js';

/** What this module and `ClusterMonitor` write. Any other file is the user's. */
const ownFilePattern = /^(timeline\.html|(history|events)\.ndjson|repro\.sh|members\.log)$/;
const ownDirPattern = /^((report|attempt|workload)-\d+|v[23]-client|events)$/;

const headlineLengthMax = 500;

export type TestFailure = {
  readonly message: string;
  /** The result of checking the history after `shiftToZero`, if it is already known. */
  readonly result?: CheckResult;
  /** A failure replaces the report of an earlier one with the same key. */
  readonly key?: unknown;
};

/** Keyed by the test, or by the file's path for failures outside of a test. */
const attemptsByTest = new Map<RunnerTestCase | string, Map<string, TestResults>>();

/** Returns the results of the test's current attempt. The first call removes those of earlier runs. */
export function openTestResults(test: RunnerTestCase | string): TestResults {
  const [testPath, task] = typeof test === 'string' ? [test] : [test.file.filepath, test];
  const { dir, reproduceCommand } = locateTestResults(testPath, task);
  const attempts = attemptsByTest.get(test) ?? new Map<string, TestResults>();
  attemptsByTest.set(test, attempts);
  if (attempts.size === 0) removeReports(dir);
  const attempt = identifyAttempt(task);
  const results =
    attempts.get(attempt) ??
    new TestResults(
      attempts.size === 0 ? dir : join(dir, `attempt-${attempts.size + 1}`),
      reproduceCommand,
    );
  attempts.set(attempt, results);
  return results;
}

/** Distinguishes the retries and repeats of a test. */
function identifyAttempt(task: RunnerTestCase | undefined): string {
  return [task?.result?.repeatCount, task?.result?.retryCount].join();
}

/** Returns the part of an error message that heads a report. */
export function toHeadline(message: string): string {
  const [firstLine = ''] = stripVTControlCharacters(message).trim().split('\n');
  return firstLine.slice(0, headlineLengthMax);
}

export class TestResults {
  readonly dir: string;
  readonly reproduceCommand: string;
  readonly #reportDirs = new Map<unknown, string>();
  /**
   * The number of operations in the last report of each history. All histories of a workload share
   * one growing array of operations, which identifies them.
   */
  readonly #savedCounts = new WeakMap<History['operations'], number>();

  constructor(dir: string, reproduceCommand: string) {
    this.dir = dir;
    this.reproduceCommand = reproduceCommand;
  }

  /** The line that ends the message of a failure. */
  get reproduceLine(): string {
    return `\n  reproduce  ${this.reproduceCommand}`;
  }

  /** Returns the lines that point to the report. Never throws, so that the failure stays visible. */
  save(history: History, { message, result, key = Symbol() }: TestFailure): string {
    const { size } = this.#reportDirs;
    const dir =
      this.#reportDirs.get(key) ?? (size === 0 ? this.dir : join(this.dir, `report-${size + 1}`));
    this.#reportDirs.set(key, dir);
    try {
      const shifted = shiftToZero(history);
      const reportPath = writeResults(dir, {
        history: shifted,
        judgement: result ?? evaluateHistory(shifted),
        meta: { seed, testFailure: toHeadline(message) },
        repeat: this.reproduceCommand,
      });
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
