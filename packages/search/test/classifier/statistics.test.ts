import { expect, it } from 'vitest';
import { isConfirmed, isSuspect, planConfirmation } from '../../src/classifier/statistics.js';
import type { RunCounts } from '../../src/classifier/statistics.js';

const consistent: RunCounts = { failed: 3, tries: 3, plainFailed: 0, plainTries: 4 };

/** Makes the planned runs after three baselines and one failure. Each digit is an exit code, and the last one repeats. */
function confirm(faultedCodes: string, controlCodes: string): object {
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
  ['confirms three failures in three runs', '1', '0', { ...consistent, isConfirmed: true }],
  ['confirms two failures in every three runs', '110110110', '0', { tries: 7, isConfirmed: true }],
  ['confirms a fault although one control run fails', '1', '10', { isConfirmed: true }],
  ['confirms a fault although one repetition passes', '1101', '0', { isConfirmed: true }],
  ['gives up on a single failure', '10', '0', { failed: 1, tries: 6, isConfirmed: false }],
  ['gives up if every control run fails too', '1', '1', { tries: 6, isConfirmed: false }],
])('%s', (_, faultedCodes, controlCodes, expected) => {
  expect(confirm(faultedCodes, controlCodes)).toMatchObject(expected);
});

it('needs a control run, however many earlier baseline runs have passed', () => {
  const [counts, controls] = [
    { ...consistent, plainTries: 12 },
    { total: 0, failed: 0 },
  ];

  expect(isConfirmed(counts, controls)).toBe(false);
  expect(planConfirmation(counts, controls)).toBe('control');
});

it('withdraws a confirmation once the test often fails without a fault', () => {
  const controls = { total: 1, failed: 0 };

  expect(isConfirmed({ ...consistent, plainTries: 12 }, controls)).toBe(true);
  expect(isConfirmed({ ...consistent, plainTries: 12, plainFailed: 3 }, controls)).toBe(false);
});

it.each([
  [{ failed: 1, tries: 1 }, true],
  [{ failed: 1, tries: 6 }, false],
  [{ failed: 1, tries: 1, plainFailed: 2 }, false],
])('tells whether %j points to the fault: %s', (counts, expected) => {
  expect(isSuspect({ ...consistent, ...counts })).toBe(expected);
});
