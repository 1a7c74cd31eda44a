// Tracks which tests a batch process can still run. The process can run the tests of a sequence (see
// `Test.sequence`) only once, and only in order.
import type { Test } from '../runners/runner.js';
import type { RunningBatch } from '../scheduler/costs.js';

export class BatchProgress implements RunningBatch {
  #remaining: readonly Test[];
  #sequence: Test['sequence'];

  constructor(tests: readonly Test[]) {
    this.#remaining = tests;
  }

  get sequence(): Test['sequence'] {
    return this.#sequence;
  }

  canRun({ id, sequence }: Test): boolean {
    const isReachable = this.#sequence === undefined || sequence === this.#sequence;
    return isReachable && this.#remaining.some((test) => test.id === id);
  }

  /** Returns the test that must run next in order to reach `target`, and counts it as run. */
  advance(target: Test): Test {
    if (target.sequence === undefined) return target;
    const [next = target, following] = this.#remaining.filter(
      ({ sequence }) => sequence === target.sequence,
    );
    this.#remaining = this.#remaining.filter((test) => test !== next);
    this.#sequence = following?.sequence;
    return next;
  }
}
