// Executes one run at a time in a test environment, and keeps the process of a batch running between its runs.
import type { TestEnvironment } from '../runs/test-environment.js';
import type { RunningBatch } from '../scheduler/costs.js';
import { selectBatchMembers } from '../scheduler/sequences.js';
import type { CompletedRun, RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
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

  get runningBatch(): RunningBatch | undefined {
    return this.#executor?.running;
  }

  /**
   * Executes the run that `spec` describes. If an earlier test of the same sequence has to run first and fails,
   * the run of that test is returned instead. Returns undefined if the search was stopped during the run.
   */
  async execute(spec: RunSpec, search: SearchState): Promise<CompletedRun | undefined> {
    const { test, isBatched = false } = spec;
    const batch = isBatched ? test?.batch : undefined;
    if (test === undefined || batch === undefined) {
      await this.stopBatch();
      const run = await executeRun(this.#environment, spec, this.#context);
      return run && { spec, run };
    }
    if (this.runningBatch?.canRun(test) !== true) await this.stopBatch();
    this.#executor ??= await BatchExecutor.start(
      this.#environment,
      batch,
      selectBatchMembers(search, test),
      this.#context,
    );
    const completed = await this.#executor.execute(spec, test);
    return completed ?? (this.#context.signal.aborted ? undefined : this.execute(spec, search));
  }

  async stopBatch(): Promise<void> {
    const executor = this.#executor;
    this.#executor = undefined;
    await executor?.close();
  }
}
