// Runs the tests of a batch one after another in a single process (see `TestBatch`).
import { randomUUID } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { systemClock } from '@corral/kit';
import { keptOutputLines } from '../runners/runner.js';
import type { BatchProcess, Test, TestBatch } from '../runners/runner.js';
import { OutputTail } from '../runs/output-tail.js';
import type { RunResult, RunSplitter, TestEnvironment } from '../runs/test-environment.js';
import type { OutputLine, TestRun } from '../runs/test-run.js';
import type { RunningBatch } from '../scheduler/costs.js';
import type { BatchMember } from '../scheduler/sequences.js';
import type { CompletedRun, RunSpec } from '../state/run-log.js';
import { BatchProgress } from './batch-progress.js';
import { toTestRun } from './executor.js';
import type { ExecutionContext } from './executor.js';

/** The number of runs after which the process is replaced, because Ginkgo keeps the reports of all runs in memory. */
const runsMax = 100;
/** How long the suite's setup may take beyond the timeout of the run, and how long its teardown may take. */
const timeoutsMs = { setup: 60_000, teardown: 30_000 };
/**
 * The maximum length of a line in the log that the test runner has captured. It matches the limit for lines of
 * stdout.
 */
const lineLengthMax = 2_000;

type WaitResult = 'ready' | 'exited' | 'timed-out';

export class BatchExecutor {
  readonly #members: readonly BatchMember[];
  readonly #progress: BatchProgress;
  readonly #process: BatchProcess;
  readonly #context: ExecutionContext;
  readonly #processId = randomUUID();
  readonly #killed = new AbortController();
  readonly #exit: Promise<RunResult>;
  #splitter: RunSplitter | undefined;
  #runCount = 0;
  #isUsable = true;

  private constructor(
    environment: TestEnvironment,
    members: readonly BatchMember[],
    process: BatchProcess,
    context: ExecutionContext,
  ) {
    this.#members = members;
    this.#progress = new BatchProgress(members.map(({ test }) => test));
    this.#process = process;
    this.#context = context;
    const signal = AbortSignal.any([context.signal, this.#killed.signal]);
    // On abort, also tell the process to finish, because Ginkgo cannot react to SIGTERM while it waits for its
    // next test.
    signal.addEventListener('abort', () => process.finish(), { once: true });
    const { invocation, inspector } = process;
    const onSplit = (splitter: RunSplitter): void => void (this.#splitter = splitter);
    this.#exit = environment.run({ invocation, inspector, onSplit, limitMs: Infinity, signal });
    // Clean up when the process exits. An error is ignored here, because `execute` or `close` reports it.
    this.#exit
      .catch(() => undefined)
      .finally(() => {
        this.#isUsable = false;
        process.close();
      });
  }

  static async start(
    environment: TestEnvironment,
    batch: TestBatch,
    members: readonly BatchMember[],
    context: ExecutionContext,
  ): Promise<BatchExecutor> {
    const process = await batch.start(members.map(({ test }) => test));
    return new BatchExecutor(environment, members, process, context);
  }

  /**
   * Describes which tests the process can still run. Undefined if the process must be replaced, for example
   * after a failed test, which may have left it in a state that fails later tests.
   */
  get running(): RunningBatch | undefined {
    const hasReachedRunLimit = this.#runCount >= runsMax && this.#progress.sequence === undefined;
    return this.#isUsable && !hasReachedRunLimit ? this.#progress : undefined;
  }

  /**
   * Runs the test, after the tests that precede it in its sequence. If a preceding test fails, the run of that
   * test is returned instead. Returns undefined if the run has to be made in a new process, or if the search was
   * stopped.
   */
  async execute(spec: RunSpec, test: Test): Promise<CompletedRun | undefined> {
    const startedAt = this.#runCount === 0 ? systemClock.now() : undefined;
    for (;;) {
      const keepsObjects = this.#progress.sequence !== undefined;
      const next = this.#progress.advance(test);
      const earlier =
        next.id === test.id ? undefined : this.#members.find((member) => member.test === next);
      const run = await this.#runTest(earlier ?? spec, next, { keepsObjects, startedAt });
      if (run === undefined) return undefined;
      if (earlier === undefined || run.code !== 0) return { spec: earlier ?? spec, run };
    }
  }

  /** Lets the process run the suite's teardown, and waits until it has exited. */
  async close(): Promise<void> {
    this.#process.finish();
    const timer = systemClock.setTimer(timeoutsMs.teardown, () => this.#killed.abort());
    await this.#exit.finally(() => timer.cancel());
  }

  /**
   * Runs one test in the process. `startedAt` is the time at which the process started. It is only set if the
   * process was started for the current call of `execute`.
   */
  async #runTest(
    spec: RunSpec,
    test: Test,
    { keepsObjects, startedAt }: { keepsObjects: boolean; startedAt: number | undefined },
  ): Promise<TestRun | undefined> {
    const { fault, pause, planned, timeoutMs } = spec;
    this.#runCount += 1;
    let waitResult = await this.#waitUntilReady(timeoutMs + timeoutsMs.setup);
    const { vocabulary, isTestRequest: spares } = planned?.context ?? {};
    const options = { failure: fault, vocabulary, spares, pause, keepsObjects };
    const splitter =
      waitResult === 'ready' && (await this.#splitter?.startTest(options))
        ? this.#splitter
        : undefined;
    if (splitter === undefined && startedAt === undefined) {
      this.#isUsable = false;
      return undefined;
    }
    const startupMs = startedAt === undefined ? 0 : systemClock.now() - startedAt;
    if (splitter !== undefined) {
      this.#process.startTest(test);
      waitResult = await this.#waitUntilReady(timeoutMs);
    }
    const recorded = await splitter?.finishTest();
    const isHung = waitResult === 'timed-out';
    const rawRun: RunResult =
      recorded !== undefined && waitResult === 'ready'
        ? { ...recorded, failure: fault, code: 0, isHung }
        : { ...(await this.#kill()), ...recorded, failure: fault, isHung };
    if (this.#context.signal.aborted) return undefined;
    const output = [...rawRun.output, ...this.#readLog(rawRun.from + rawRun.lengthMs)];
    const run = toTestRun({ ...rawRun, output }, spec, this.#context, (exit) =>
      this.#process.read(test, exit),
    );
    this.#isUsable &&= run.code === 0;
    return { ...run, batch: { processId: this.#processId, startupMs } };
  }

  /**
   * Kills the process if it is still running, and returns its result. An exit code of 0 is changed to 1, because
   * the process has not finished its test.
   */
  async #kill(): Promise<RunResult> {
    this.#killed.abort();
    const exit = await this.#exit;
    return { ...exit, code: exit.code || 1 };
  }

  async #waitUntilReady(timeoutMs: number): Promise<WaitResult> {
    let onTimeout = (_result: WaitResult): void => undefined;
    const timer = systemClock.setTimer(timeoutMs, () => onTimeout('timed-out'));
    return Promise.race([
      this.#exit.then((): WaitResult => 'exited'),
      this.#process.waitUntilReady().then((): WaitResult => 'ready'),
      new Promise<WaitResult>((resolve) => (onTimeout = resolve)),
    ]).finally(() => timer.cancel());
  }

  /**
   * Returns the output that the test runner has captured for the current test. The runner does not record when
   * it captured a line, so all lines get the time `at`.
   */
  #readLog(at: number): readonly OutputLine[] {
    const tail = new OutputTail(keptOutputLines, { keepsPanics: true });
    for (const line of stripVTControlCharacters(this.#process.readLog()).split('\n')) {
      const text = line.slice(0, lineLengthMax).trimEnd();
      if (text !== '') tail.add({ at, text });
    }
    return tail.lines;
  }
}
