// Tracks the workloads of each vitest test, and saves their histories if the test fails for any reason.
import type { History } from '@corral/history-checker';
import { TestRunner, expect } from 'vitest';
import type { RunnerTestCase } from 'vitest';
import { onWorkloadStart } from '../workload/started-workloads.js';
import type { StartedWorkload } from '../workload/started-workloads.js';
import { openTestResults } from './test-results.js';

type Workload = StartedWorkload['workload'];
/** What a failed test has thrown. `message` is optional, because a test can throw any object. */
type Failure = {
  readonly message?: string;
  readonly stack?: string | undefined;
  readonly code?: unknown;
};

const runningTests = new Map<RunnerTestCase, TestWorkloads>();
/** For each cluster, the last test that declared exclusive use of it with `claim()`. */
const owners = new WeakMap<object, TestWorkloads>();
/**
 * The workloads on clusters that no test uses exclusively, each with the path of the test file that started
 * it. Such a workload may keep running through several tests of that file.
 */
const sharedWorkloads = new Map<StartedWorkload, string | undefined>();

onWorkloadStart((started) => {
  const owner = [...runningTests.values()].find((test) => test.hasClaimed(started.cluster));
  for (const test of owner === undefined ? findCandidateTests(started) : [owner]) test.add(started);
  for (const other of sharedWorkloads.keys())
    if (other.workload.isHalted) sharedWorkloads.delete(other);
  if (owner === undefined) sharedWorkloads.set(started, expect.getState().testPath);
});

/** Returns the tests that may have started a workload on a cluster that no test has claimed. */
function findCandidateTests({ cluster }: StartedWorkload): readonly TestWorkloads[] {
  const current = TestRunner.getCurrentTest<RunnerTestCase | undefined>();
  if (current !== undefined && current.concurrent !== true) return [trackWorkloads(current)];
  // When tests run concurrently, vitest's "current test" is only the test that started last. So return every
  // running test that has this cluster as a fixture.
  return [...runningTests.values()].filter((test) => test.hasFixture(cluster));
}

/** Returns the workloads of the test's current attempt, and starts to track them if necessary. */
export function trackWorkloads(task: RunnerTestCase): TestWorkloads {
  const existing = runningTests.get(task);
  if (existing !== undefined) return existing;
  const workloads = new TestWorkloads(task);
  runningTests.set(task, workloads);
  task.context.onTestFinished(() => void runningTests.delete(task));
  task.context.onTestFailed(() => workloads.save());
  if (task.concurrent === true) return workloads;
  for (const [started, testPath] of sharedWorkloads)
    if (testPath === task.file.filepath && !started.workload.isHalted) workloads.add(started);
  return workloads;
}

/**
 * Returns the test whose workload recorded `history`, or `presumedTest` if there is not exactly one such
 * test. This lookup is needed because the global `expect` cannot tell which of several concurrent tests has
 * called it.
 */
export function findTestOf(
  history: History,
  presumedTest: RunnerTestCase | undefined,
): RunnerTestCase | undefined {
  const tests = [...runningTests].filter(([, workloads]) => workloads.hasRecorded(history));
  return tests.length === 1 ? tests[0]?.[0] : presumedTest;
}

/**
 * Appends `details` to both the message and the stack of `error`, because some reporters print the message
 * and others the stack.
 */
export function appendToError(error: Failure, details: string): void {
  const { message = '', stack } = error;
  Object.assign(error, {
    message: message + details,
    stack: stack?.replace(message, () => message + details),
  });
}

export class TestWorkloads {
  readonly #task: RunnerTestCase;
  /** The number of errors from earlier attempts of the test. vitest keeps them in the task after a retry. */
  readonly #earlierErrorCount: number;
  readonly #unsavedWorkloads = new Map<Workload, StartedWorkload>();

  constructor(task: RunnerTestCase) {
    this.#task = task;
    this.#earlierErrorCount = task.result?.errors?.length ?? 0;
  }

  /** The errors of the test's current attempt, without those from before a retry. */
  get errors(): readonly Failure[] {
    return this.#task.result?.errors?.slice(this.#earlierErrorCount) ?? [];
  }

  /** Declares that no other test uses `cluster` now, and that its workloads end with this test. */
  claim(cluster: object): void {
    owners.set(cluster, this);
  }

  hasClaimed(cluster: object | undefined): boolean {
    return cluster !== undefined && owners.get(cluster) === this;
  }

  hasFixture(cluster: object | undefined): boolean {
    return cluster !== undefined && Object.values(this.#task.context).includes(cluster);
  }

  hasRecorded({ operations }: History): boolean {
    return [...this.#unsavedWorkloads.keys()].some(
      ({ history }) => history.operations === operations,
    );
  }

  add(started: StartedWorkload): void {
    this.#unsavedWorkloads.set(started.workload, started);
  }

  /** Stops tracking `workloads`, because the caller has already saved their histories. */
  forget(workloads: readonly Workload[]): void {
    for (const workload of workloads) this.#unsavedWorkloads.delete(workload);
  }

  /**
   * If the test has failed, saves the histories that have not been saved yet, and appends their paths to one
   * of the test's errors. `fixtureError` is an error that a fixture is about to throw.
   */
  async save(fixtureError?: Error): Promise<void> {
    const errors: readonly Failure[] = [
      ...this.errors,
      ...(fixtureError === undefined ? [] : [fixtureError]),
    ];
    const [firstError] = errors;
    if (firstError === undefined) return;
    const results = openTestResults(this.#task);
    const workloads = [...this.#unsavedWorkloads.values()];
    this.#unsavedWorkloads.clear();
    await Promise.all(workloads.map((started) => this.#settle(started)));
    // Look for an error that has no report yet. A failed matcher saves a report itself, but that report does
    // not show the test's other errors.
    const unreported = errors.find(({ message = '' }) => !message.includes(results.reproduceLine));
    const error = unreported ?? firstError;
    const links = workloads.flatMap(({ workload }, i) => {
      if (unreported === undefined && results.isSaved(workload.history)) return [];
      const heading = workloads.length > 1 ? `\n  workload ${i + 1} of ${workloads.length}:` : '';
      return heading + results.save(workload.settledHistory, { message: error.message ?? '' });
    });
    if (links.length > 0)
      appendToError(error, links.join('') + (unreported ? results.reproduceLine : ''));
  }

  /**
   * Waits for a workload's last responses and cluster events before its history is saved. A workload on a
   * shared cluster keeps running, because later tests may need it.
   */
  async #settle({ workload, cluster, catchUp }: StartedWorkload): Promise<void> {
    if (workload.isHalted || this.hasClaimed(cluster)) await workload.halt();
    await catchUp?.();
  }
}
