// Asserts limits on durations and elections. The limits assume an idle host, so they take into
// account how busy the host has been during the test.
import { readFileSync } from 'node:fs';
import { reportNotTested } from '@corral/kit/testing';
import { expect } from 'corral/vitest';

/**
 * Time limits grow only up to this factor, because the nodes themselves may be causing the slowdown.
 * On a slower host, an exceeded limit is reported as not judged.
 */
const slowdownMax = 3;

export class Limits {
  readonly #testName: string;
  readonly #measureSlowdown: () => number;

  constructor(testName: string, measureSlowdown = startSlowdownMeter()) {
    this.#testName = testName;
    this.#measureSlowdown = measureSlowdown;
  }

  expectDuration(name: string, ms: number, maxMs: number): void {
    const slowdown = this.#measureSlowdown();
    this.#expect(`${name}, in ms`, ms, maxMs * Math.min(slowdown, slowdownMax), slowdown);
  }

  /** A very busy host excuses more elections, because it is correct to replace a leader that gets no CPU time. */
  expectElections(name: string, count: number, max = 0): void {
    this.#expect(name, count, max, this.#measureSlowdown());
  }

  #expect(name: string, value: number, max: number, slowdown: number): void {
    const description = `${name} (the host was ${slowdown.toFixed(1)} times slower than when idle)`;
    if (value > max && slowdown >= slowdownMax) {
      const excess = `${Math.round(value)}, expected at most ${Math.round(max)}`;
      reportNotTested(`not judged in "${this.#testName}": ${description}: ${excess}`);
    } else expect(value, description).toBeLessThanOrEqual(max);
  }
}

/** Compares this process's CPU time with the time that it has waited in the run queue. An idle host gives 1. */
function startSlowdownMeter(): () => number {
  const start = readSchedulerTimes();
  return () => {
    const { runNs, waitNs } = readSchedulerTimes();
    return runNs > start.runNs ? 1 + (waitNs - start.waitNs) / (runNs - start.runNs) : 1;
  };
}

/** Reads the statistics of the JavaScript thread. See /proc/pid/schedstat in proc(5). */
function readSchedulerTimes(): { readonly runNs: number; readonly waitNs: number } {
  try {
    const [runNs = 0, waitNs = 0] = readFileSync('/proc/self/schedstat', 'utf8')
      .split(' ')
      .map(Number);
    return { runNs, waitNs };
  } catch {
    // This kernel does not keep scheduler statistics.
    return { runNs: 0, waitNs: 0 };
  }
}
