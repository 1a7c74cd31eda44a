// The main loop of a search: asks the scheduler for runs, executes them, and appends them to the log.
import { errorMessage } from '@corral/kit';
import { summarizeFailure } from '../runs/failure-summary.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import { createBaselineSpec, createParallelCheckSpec } from '../scheduler/run-specs.js';
import { scheduleRun } from '../scheduler/scheduler.js';
import { findCommonFailure } from '../state/common-failure.js';
import type { CompletedRun, LogEntry, RunSpec } from '../state/run-log.js';
import { deriveState } from '../state/search-state.js';
import type { SearchState } from '../state/search-state.js';
import type { SearchSettings } from '../state/settings.js';
import type { TestState } from '../state/test-state.js';
import type { ConnectionMonitor } from './connection-monitor.js';
import type { Deadline } from './deadline.js';
import type { SearchOptions } from './options.js';
import { getTestName, ProgressPrinter } from './progress.js';
import { Worker } from './worker.js';

export type PoolResult = {
  readonly state: SearchState;
  /** The errors that occurred in test environments. An environment is not used again after an error. */
  readonly problems: readonly Error[];
  readonly workerCount: number;
};

type Job = {
  readonly spec: RunSpec;
  readonly worker: Worker;
  readonly result: Promise<
    { readonly completed: CompletedRun | undefined } | { readonly error: unknown }
  >;
  wasConcurrent: boolean;
};

export class WorkerPool {
  readonly #options: SearchOptions;
  readonly #monitor: ConnectionMonitor;
  readonly #deadline: Deadline;
  readonly #progress: ProgressPrinter;
  readonly #problems: Error[] = [];
  readonly #jobs = new Set<Job>();
  readonly #workers: Worker[] = [];
  readonly #idle: Worker[];
  #state: SearchState;
  #hasTriedScaling = false;

  constructor(
    options: SearchOptions,
    settings: SearchSettings,
    monitor: ConnectionMonitor,
    deadline: Deadline,
  ) {
    this.#options = options;
    this.#monitor = monitor;
    this.#deadline = deadline;
    this.#progress = new ProgressPrinter(options);
    this.#idle = [this.#createWorker(monitor)];
    this.#state = deriveState(settings, []);
  }

  /**
   * Executes runs until none is left or the deadline passes. An error before the first fault is thrown. Later
   * errors are collected in the result.
   */
  async run(): Promise<PoolResult> {
    try {
      do {
        if (this.#jobs.size === 0) await this.#scaleUp();
        while (this.#startJob());
      } while (await this.#finishJob());
    } finally {
      await Promise.all([...this.#jobs].map(({ result }) => result));
      await stopBatches(this.#workers);
    }
    this.#progress.finish(this.#state);
    return { state: this.#state, problems: this.#problems, workerCount: this.#idle.length };
  }

  /** Starts the next scheduled run. Returns false if no run can start now. */
  #startJob(): boolean {
    const [worker] = this.#idle;
    const running = [...this.#jobs].map(({ spec }) => spec);
    const isBlocked = this.#deadline.hasPassed || running.some(({ isExclusive }) => isExclusive);
    if (worker === undefined || isBlocked) return false;
    const failure = findCommonFailure(this.#state.tests);
    const spec =
      failure === undefined
        ? scheduleRun(this.#state, running, this.#deadline.elapsedMs, worker.runningBatch)
        : failure.nextSample && createBaselineSpec(this.#state, failure.nextSample);
    if (spec === undefined || (spec.isExclusive && running.length > 0)) return false;
    this.#idle.shift();
    for (const job of this.#jobs) job.wasConcurrent = true;
    // Find the idle workers that still have a batch process. Such a process keeps running its operator and holds
    // its ports, so it must be stopped before an exclusive run.
    const idleWithProcess = this.#idle.filter(({ hasProcess }) => hasProcess);
    const start =
      spec.isExclusive && idleWithProcess.length > 0
        ? stopBatches(idleWithProcess).then(() => worker.execute(spec, this.#state))
        : worker.execute(spec, this.#state);
    const result = start.then(
      (completed) => ({ completed }),
      (error: unknown) => ({ error }),
    );
    const wasConcurrent = !spec.isExclusive && running.length + idleWithProcess.length > 0;
    this.#jobs.add({ spec, worker, result, wasConcurrent });
    return true;
  }

  /** Waits for the next job to end. Returns false if none is running. */
  async #finishJob(): Promise<boolean> {
    if (this.#jobs.size === 0) return false;
    const [job, result] = await Promise.race(
      [...this.#jobs].map(async (other) => [other, await other.result] as const),
    );
    const { spec, worker, wasConcurrent } = job;
    this.#jobs.delete(job);
    if ('completed' in result || this.#deadline.hasPassed) {
      // Put this worker first in line, because the next run may be able to reuse its batch process.
      this.#idle.unshift(worker);
      const completed = 'completed' in result ? result.completed : undefined;
      if (completed === undefined) return true;
      // If the run must be repeated, leave it out of the log. The scheduler then requests it again.
      const mustRepeat =
        spec.purpose === 'baseline' && (await this.#monitor.handleRefusedConnection(completed.run));
      if (!mustRepeat) this.#append({ ...completed, wasConcurrent });
      return true;
    }
    if (spec.purpose === 'baseline' && this.#findFaultedTest() === undefined) throw result.error;
    this.#problems.push(result.error as Error);
    this.#options.say(`  ! ${getTestName(spec)}: ${errorMessage(result.error)}\n`);
    return true;
  }

  #append(entry: LogEntry): void {
    const { settings, log } = this.#state;
    // If the whole command runs as one test, its first run may include compilation, which must not count against
    // the time limit. Estimate the compile time by comparing the first run with the next passing one, and extend
    // the deadline by the difference.
    const [first, ...others] = log.map(({ run }) => run);
    const isComparable = entry.run.code === 0 && others.every(({ code }) => code !== 0);
    if (entry.spec.test === undefined && first !== undefined && isComparable) {
      this.#deadline.extend(Math.max(0, first.lengthMs - entry.run.lengthMs));
    }
    this.#state = deriveState(settings, [...log, entry]);
    this.#progress.update(this.#state);
  }

  /**
   * Opens more test environments, to run jobs in parallel. This happens only after the first fault has been tried,
   * so that it does not delay the first result.
   */
  async #scaleUp(): Promise<void> {
    const { jobs, open, say: print } = this.#options;
    const { tests, candidates, isSerial } = this.#state;
    const faultedTest = this.#findFaultedTest();
    if (this.#hasTriedScaling || isSerial || this.#idle.length !== 1 || !faultedTest) return;
    const waitingCount = tests.filter(({ needsBaseline }) => needsBaseline).length;
    const hasWork = jobs > 1 && candidates.length + waitingCount > 1;
    if (!hasWork || this.#deadline.hasPassed || !this.#monitor.releaseDefaultPort()) return;
    this.#hasTriedScaling = true;
    const count = Math.min(jobs, candidates.length + waitingCount * jobs);
    const workers = [...this.#idle];
    const obstacle = await (async () => {
      while (workers.length < count && !this.#deadline.hasPassed)
        workers.push(this.#createWorker(await open()));
      return this.#findParallelObstacle(workers, faultedTest);
    })().catch(errorMessage);
    if (this.#deadline.signal.aborted) return;
    if (obstacle === undefined) this.#idle.push(...workers.slice(1));
    else await stopBatches(workers);
    print(
      obstacle ? `running one job at a time: ${obstacle}\n` : `running ${count} jobs in parallel\n`,
    );
  }

  /**
   * Returns the reason why tests cannot run in parallel, or undefined if they can. To find out, it runs one test
   * in all environments at once. A test that uses a fixed port or file then collides with itself.
   */
  async #findParallelObstacle(
    workers: readonly Worker[],
    state: TestState,
  ): Promise<string | undefined> {
    const spec = createParallelCheckSpec(this.#state, state);
    // Stop the batch processes first. A test may fail just because it runs twice in one process, which would
    // look like a collision.
    await stopBatches(workers);
    const pending = workers.map((worker) => worker.execute(spec, this.#state));
    // Wait for all runs before an error is thrown, so that none is left in progress.
    await Promise.allSettled(pending);
    const runs = (await Promise.all(pending)).flatMap((completed) => completed?.run ?? []);
    const failed = runs.find(({ code }) => code !== 0);
    if (failed !== undefined) {
      const lines = summarizeFailure(failed).message.map((line) => `\n    ${line}`);
      return `${getTestName(state)} fails when it runs in parallel with itself${lines.join('')}`;
    }
    const isBypassed = runs.some(({ seen }) => seen.length === 0);
    return isBypassed ? 'only one of the clusters received requests' : undefined;
  }

  #createWorker(environment: TestEnvironment): Worker {
    const context = { protocol: this.#options.protocol.name, signal: this.#deadline.signal };
    const worker = new Worker(environment, context);
    this.#workers.push(worker);
    return worker;
  }

  #findFaultedTest(): TestState | undefined {
    return this.#state.tests.find(({ trials }) => trials.length > 0);
  }
}

/**
 * Stops the batch process of each worker. An error in a suite's teardown is ignored, because its tests already
 * have their results.
 */
async function stopBatches(workers: readonly Worker[]): Promise<void> {
  await Promise.allSettled(workers.map((worker) => worker.stopBatch()));
}
