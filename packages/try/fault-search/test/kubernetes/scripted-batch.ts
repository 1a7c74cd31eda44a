// Simulates the process of a batch, together with the test environment that records its tests.
import assert from 'node:assert/strict';
import type { BatchProcess, Invocation, Test, TestResult } from '../../src/runners/runner.js';
import type { RunOptions, RunResult } from '../../src/runs/test-environment.js';
import type { ScriptedRun } from './scripted-run.js';

type RunTest = (testId: string, options: RunOptions) => ScriptedRun;

export class ScriptedBatch implements BatchProcess {
  readonly invocation: Invocation = { words: [crypto.randomUUID()] };
  readonly inspector = undefined;
  isAlive = true;
  readonly #runTest: RunTest;
  /** The remaining tests of the sequence. */
  readonly #sequence: string[];
  #options: RunOptions = {};
  #run: ScriptedRun | undefined;
  #exit = (): void => undefined;

  constructor(tests: readonly Test[], runTest: RunTest) {
    this.#sequence = tests.filter(({ sequence }) => sequence).map(({ id }) => id);
    this.#runTest = runTest;
  }

  /** Plays the part of `TestEnvironment.run`. */
  async runProcess({ onSplit }: RunOptions): Promise<RunResult> {
    onSplit?.({
      startTest: (options) => {
        this.#options = options;
        return Promise.resolve(this.#run?.isRecovered ?? true);
      },
      finishTest: () => Promise.resolve(this.#run!.toTestRun()),
    });
    await new Promise<void>((resolve) => (this.#exit = resolve));
    const recorded = { output: [], seen: this.#run?.requests ?? [], failure: undefined };
    return { ...recorded, from: 0, code: 0, isHung: false, lengthMs: 0 };
  }

  waitUntilReady(): Promise<void> {
    return Promise.resolve();
  }

  startTest({ id, sequence }: Test): void {
    if (sequence !== undefined) assert.equal(id, this.#sequence.shift());
    this.#run = this.#runTest(id, this.#options);
  }

  read(): TestResult {
    return this.#run!.getResult();
  }

  readLog(): string {
    return this.#run?.runnerLog.join('\n') ?? '';
  }

  finish(): void {
    this.isAlive = false;
    this.#exit();
  }

  close(): void {
    // The simulation has no resources.
  }
}
