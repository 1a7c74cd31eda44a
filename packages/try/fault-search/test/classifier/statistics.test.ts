import { expect, it } from 'vitest';
import { isConfirmed, isSuspect, planConfirmation } from '../../src/classifier/statistics.js';
import type { RunCounts } from '../../src/classifier/statistics.js';

const consistent: RunCounts = { failed: 3, tries: 3, plainFailed: 0, plainTries: 4 };

/**
 * Simulates the reruns that confirm a failure, starting from three passed runs without the fault
 * and one failed run with it. Both arguments list exit codes, one digit per run. The last digit
 * applies to all further runs.
 */
function simulateConfirmation(faultedCodes: string, controlCodes: string): object {
  const counts = { failed: 1, tries: 1, plainFailed: 0, plainTries: 3 };
  const controls = { total: 0, failed: 0 };
  const getCode = (codes: string, i: number): number => Number(codes[i] ?? codes.at(-1));
  for (let next; (next = planConfirmation(counts, controls));) {
    if (next === 'repetition') {
      counts.failed += getCode(faultedCodes, counts.tries);
      counts.tries += 1;
    } else {
      controls.failed += getCode(controlCodes, controls.total);
      controls.total += 1;
      Object.assign(counts, { plainFailed: controls.failed, plainTries: 3 + controls.total });
    }
  }
  return { ...counts, isConfirmed: isConfirmed(counts, controls) };
}

it.each([
  [
    'confirms the fault when all three runs with it fail',
    '1',
    '0',
    { ...consistent, isConfirmed: true },
  ],
  [
    'confirms the fault when two of every three runs with it fail',
    '110110110',
    '0',
    { tries: 7, isConfirmed: true },
  ],
  ['confirms the fault although one run without it fails', '1', '10', { isConfirmed: true }],
  ['confirms the fault although one run with it passes', '1101', '0', { isConfirmed: true }],
  [
    'gives up when the failure never recurs',
    '10',
    '0',
    { failed: 1, tries: 6, isConfirmed: false },
  ],
  [
    'gives up when every run without the fault fails too',
    '1',
    '1',
    { tries: 6, isConfirmed: false },
  ],
])('%s', (_, faultedCodes, controlCodes, expected) => {
  expect(simulateConfirmation(faultedCodes, controlCodes)).toMatchObject(expected);
});

it('does not confirm a failure until a new control run (a run without the fault) has been made', () => {
  const [counts, controls] = [
    { ...consistent, plainTries: 12 },
    { total: 0, failed: 0 },
  ];

  expect(isConfirmed(counts, controls)).toBe(false);
  expect(planConfirmation(counts, controls)).toBe('control');
});

it('no longer blames the fault when the test often fails without it', () => {
  const controls = { total: 1, failed: 0 };

  expect(isConfirmed({ ...consistent, plainTries: 12 }, controls)).toBe(true);
  expect(isConfirmed({ ...consistent, plainTries: 12, plainFailed: 3 }, controls)).toBe(false);
});

it.each([
  [{ failed: 1, tries: 1 }, true],
  [{ failed: 1, tries: 6 }, false],
  [{ failed: 1, tries: 1, plainFailed: 2 }, false],
])(
  'decides whether the run counts %j suggest that the fault causes the failure (expected: %s)',
  (counts, expected) => {
    expect(isSuspect({ ...consistent, ...counts })).toBe(expected);
  },
);
