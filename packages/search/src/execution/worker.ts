// Executes one run at a time in a test environment, and keeps the process of a batch running between its runs.
import type { TestBatch } from '../runners/runner.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';
import type { RunSpec } from '../state/run-log.js';
import { BatchExecutor } from './batch-executor.js';
import { executeRun } from './executor.js';
import type { ExecutionContext } from './executor.js';

export class Worker {
  readonly #environment: TestEnvironment;
  readonly #context: ExecutionContext;
  #executor: BatchExecutor | undefined;

  constructor(environment: TestEnvironment, context: ExecutionContext) {
    this.#environment = environment;
    this.#context = context;
  }

  get hasProcess(): boolean {
    return this.#executor !== undefined;
  }

  /** The batch whose process is waiting for its next test. */
  get runningBatch(): TestBatch | undefined {
    return this.#executor?.isUsable === true ? this.#executor.batch : undefined;
  }

  /** Returns undefined if the search was stopped during the run. */
  async execute(spec: RunSpec): Promise<TestRun | undefined> {
    const { test, isBatched = false } = spec;
    const batch = isBatched ? test?.batch : undefined;
    if (batch === undefined || batch !== this.runningBatch) await this.stopBatch();
    if (test === undefined || batch === undefined)
      return executeRun(this.#environment, spec, this.#context);
    this.#executor ??= await BatchExecutor.start(this.#environment, batch, this.#context);
    const run = await this.#executor.execute(spec, test);
    return run !== undefined || this.#context.signal.aborted ? run : this.execute(spec);
  }

  async stopBatch(): Promise<void> {
    const executor = this.#executor;
    this.#executor = undefined;
    await executor?.close();
  }
}
