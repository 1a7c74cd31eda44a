// A custom vitest runner for mutation testing. The coverage run records which mutations each test
// reaches. A mutation run then repeats each test once per reached mutation, skipping those that are
// already killed.
import { setMaxListeners } from 'node:events';
import fs from 'node:fs';
import * as fc from 'fast-check';
import { TestRunner } from 'vitest';
import type { RunnerTestCase } from 'vitest';
import { processExitReason, longTestSteps } from './plan.js';
import type { Kill, RunPlan, TestCoverage } from './plan.js';
import { MutationSwitch } from './mutation-switch.js';

type TryOptions = Parameters<TestRunner['onBeforeTryTask']>[1];

// Keep references to the real functions, because tests mock the `fs` module.
const { appendFileSync, readFileSync, writeFileSync } = fs;
const plan = JSON.parse(readFileSync(process.env['CORRAL_SURVIVORS'] ?? '', 'utf8')) as RunPlan;
const mutationSwitch = new MutationSwitch();
Object.assign(globalThis, { $mutation: mutationSwitch });
// Make property tests deterministic, and skip shrinking.
fc.configureGlobal({ seed: 1, endOnFailure: true });
// Disable the listener leak warning, because a test may add event listeners on every repetition.
setMaxListeners(0);
/** The IDs of the killed mutations. All test files of a run share this set, because they run in one process. */
const killed = new Set<number>();
/**
 * An uncaught exception or unhandled rejection, which a mutation can cause. It counts as a failure
 * of the current test.
 */
let uncaughtError: unknown;
for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
  process.on(event, (error: unknown) => (uncaughtError ??= error));
}

export default class MutationRunner extends TestRunner {
  #startedAt = 0;
  #mutationIds: readonly number[] = [];

  override async onBeforeRunTask(test: RunnerTestCase): Promise<void> {
    await super.onBeforeRunTask(test);
    if (test.mode !== 'run' && test.mode !== 'queued') return;
    if (plan.tests === undefined) {
      test.repeats = 1;
      return;
    }
    this.#mutationIds = plan.tests[test.id]?.changes.filter((id) => !killed.has(id)) ?? [];
    if (this.#mutationIds.length === 0) test.mode = 'skip';
    else test.repeats = this.#mutationIds.length - 1;
  }

  override onBeforeTryTask(test: RunnerTestCase, round: TryOptions): void {
    super.onBeforeTryTask(test, round);
    this.#startedAt = performance.now();
    uncaughtError = undefined;
    // The coverage run executes each test twice. For a long test, abort the second execution with a
    // step limit of 0.
    if (plan.tests === undefined && round.repeats === 1 && mutationSwitch.steps > longTestSteps) {
      mutationSwitch.start(-1, 0);
      return;
    }
    const activeId = this.#mutationIds[round.repeats] ?? 0;
    const testPlan = plan.tests?.[test.id];
    const fitsStepLimit = testPlan?.isOver === false;
    if (activeId > 0) {
      const kill: Kill = { change: activeId, test: test.fullName, why: processExitReason };
      writeFileSync(plan.awake, JSON.stringify(kill));
    }
    mutationSwitch.start(activeId, fitsStepLimit ? testPlan.steps * 20 + 10_000 : plan.steps);
  }

  async runTask(test: RunnerTestCase): Promise<void> {
    const run = TestRunner.getTestFn(test);
    const ms = plan.tests?.[test.id]?.ms;
    if (ms === undefined) return run();
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error('the test timed out')), ms * 5 + 3_000);
    });
    try {
      await Promise.race([run(), timeout]);
    } finally {
      clearTimeout(timer);
    }
  }

  onTaskFinished(): void {
    mutationSwitch.stop();
    writeFileSync(plan.awake, '');
  }

  override async onAfterRetryTask(test: RunnerTestCase, round: TryOptions): Promise<void> {
    await super.onAfterRetryTask(test, round);
    const { result } = test;
    if (result === undefined) return;
    const wasStopped = mutationSwitch.hitStepLimit && plan.tests?.[test.id]?.isOver !== false;
    const failed = !wasStopped && (result.state === 'fail' || uncaughtError !== undefined);
    if (plan.tests === undefined) this.#recordCoverage(test, failed);
    else if (failed) this.#recordKill(test, this.#mutationIds[round.repeats] ?? 0);
    // Reset the result, so that the test runs again with the next mutation.
    result.state = 'run';
    delete result.errors;
  }

  #recordCoverage(test: RunnerTestCase, failed: boolean): void {
    const reached = [...mutationSwitch.reached];
    writeResult({
      test: test.id,
      name: test.fullName,
      file: test.file.filepath,
      isFit: !failed && !test.fails && !test.concurrent,
      ms: Math.round(performance.now() - this.#startedAt),
      steps: mutationSwitch.steps,
      isOver: mutationSwitch.hitStepLimit,
      reached: reached.map(([id]) => id),
      visited: [...mutationSwitch.visited.keys()],
      opposites: reached.filter(([, isNegation]) => isNegation).map(([id]) => id),
    } satisfies TestCoverage);
  }

  #recordKill(test: RunnerTestCase, id: number): void {
    const [error] = test.result?.errors ?? [];
    killed.add(id);
    const reason = error?.message ?? String(uncaughtError);
    writeResult({ change: id, test: test.fullName, why: reason.slice(0, 200) } satisfies Kill);
  }
}

function writeResult(line: TestCoverage | Kill): void {
  appendFileSync(plan.results, `${JSON.stringify(line)}\n`);
}
