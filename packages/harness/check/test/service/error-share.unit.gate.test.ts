// Measures by simulation how often the comparison of failed requests raises a false alarm, and how often it misses.
import { seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import {
  endsClean,
  hasImproved,
  isComplete,
  isLastinglyWorse,
  isWorse,
} from '../../src/service/error-share.js';
import type { Outcomes } from '../../src/service/error-share.js';

/** `share` of the requests fail, in bursts of `burst` requests on average. */
type Errors = { readonly share: number; readonly burst?: number };

/** Returns the share of the simulated checks that fail. */
function simulate(before: Errors, after: Errors, checks: number): number {
  const prng = seededPrng(1);
  let isFailing = false;
  const observe = ({ share, burst }: Errors, baseline?: Outcomes): Outcomes => {
    const window: boolean[] = [];
    while (!isComplete(window, baseline)) {
      for (let i = 0; i < 50; i += 1) {
        const burstChance = isFailing ? 1 - 1 / (burst ?? 1) : share / (1 - share) / (burst ?? 1);
        isFailing = prng.next() < (burst === undefined ? share : burstChance);
        window.push(isFailing);
      }
    }
    return window;
  };
  const fails = (): boolean => {
    const baseline = observe(before);
    let previous = observe(after, baseline);
    if (endsClean(previous) || !isWorse(previous, baseline)) return false;
    // The recovery time passes between two windows.
    while (!endsClean(observe(after))) {
      const window = observe(after, baseline);
      if (endsClean(window) || !isLastinglyWorse(window, baseline)) return false;
      if (!hasImproved(window, previous)) return true;
      previous = window;
    }
    return false;
  };
  return Array.from({ length: checks }, fails).filter(Boolean).length / checks;
}

it.for<Errors>([
  { share: 0.01 },
  { share: 0.01, burst: 3 },
  { share: 0.01, burst: 20 },
  { share: 0.01, burst: 200 },
])('passes an application that always fails like %j', (errors) => {
  expect(simulate(errors, errors, 4_000)).toBeLessThan(0.002);
});

it.for<Errors>([{ share: 0.05 }, { share: 0.05, burst: 20 }, { share: 0.3 }])(
  'rarely fails one that always fails as often as %j',
  (errors) => {
    expect(simulate(errors, errors, 1_000)).toBeLessThan(0.005);
  },
);

it.for([
  [0, 0.02, 0.9],
  [0, 0.05, 0.999],
  [0, 0.33, 0.999],
  [0.01, 0.05, 0.9],
] as const)('finds a change from %d to %d in more than %d of the checks', ([from, to, power]) => {
  expect(simulate({ share: from }, { share: to }, 500)).toBeGreaterThan(power);
});

it('does not call the same share worse if its failures are spread more evenly', () => {
  const inStep = Array.from({ length: 1_000 }, (_, i) => i % 20 < 4);
  const outOfStep = Array.from({ length: 1_000 }, (_, i) => i % 10 < 2);

  expect(isWorse(outOfStep, inStep)).toBe(false);
});

it('sees that a share has fallen although every block still has a failure', () => {
  const withFailures = (count: number) => Array.from({ length: 300 }, (_, i) => i % 10 < count);

  expect(hasImproved(withFailures(3), withFailures(6))).toBe(true);
  expect(hasImproved(withFailures(6), withFailures(6))).toBe(false);
});

it('does not call a single outage lasting', () => {
  const baseline = Array.from({ length: 500 }, () => false);
  const window = Array.from({ length: 1_000 }, (_, i) => i >= 400 && i < 600);

  expect([isWorse(window, baseline), isLastinglyWorse(window, baseline)]).toEqual([true, false]);
});
