// Tests which rounds are blamed for an anomaly that no verification has tied to one round.
import { expect, it } from 'vitest';
import { evaluateHistory } from '../../src/report/report.js';
import { findSuspectedRounds } from '../../src/service/suspected-rounds.js';
import type { AnomalousRun } from '../../src/service/suspected-rounds.js';
import { createWrite, toRound } from '../support/fake-service.js';

const historyOrigin = 500_000;
const toTime = (second: number): number => historyOrigin + second * 1_000;
const injected = [
  toRound('partition w1', 'kill w2'),
  toRound('power-loss w1'),
  toRound('pause w3'),
];
// The rounds last from 10 to 15 s, from 20 to 25 s, and from 30 to 35 s. No write succeeds in the second round.
const periods = [10, 20, 30].map((start) => ({ from: toTime(start), to: toTime(start + 5) }));
const writeSeconds = [1, 5, 11, 13, 16, 18, 19, 26, 31, 36];

it.for<[string, readonly number[], readonly number[], Partial<AnomalousRun>?]>([
  ['all faults of the round of a loss', [13], [0]],
  ['a round whose loss outlasts it', [13, 16], [0]],
  ['the crash that follows a loss', [18, 19], [1]],
  ['both rounds that a loss spans', [13, 16, 18, 19], [0, 1]],
  ['the round of the largest loss', [11, 18, 19, 31], [1]],
  ['no round for a loss that ended before the first', [1], []],
  ['a later corruption', [1], [2], { injected: injected.with(2, toRound('corrupt w3')) }],
  [
    'no other round if a loss ends in the verified one',
    [13, 16, 18, 19, 26, 31],
    [],
    { hasAnomaly: true },
  ],
  ['a round whose loss showed late', [13], [0, 2], { hasAnomaly: true }],
  ['the round before another anomaly', [], [1], { anomalyAt: toTime(26) }],
  ['no round without an anomaly', [], []],
])('names %s', ([, lostSeconds, expected, overrides]) => {
  const history = {
    operations: writeSeconds.map((time) => ({
      ...createWrite('w1', String(time)),
      invokedAt: time * 1_000,
      returnedAt: time * 1_000,
    })),
    marks: [],
    set: { finalRead: writeSeconds.filter((time) => !lostSeconds.includes(time)).map(String) },
  };
  const run = {
    history,
    historyOrigin,
    injected,
    periods,
    hasAnomaly: false,
    anomalyAt: undefined,
  };

  expect(findSuspectedRounds({ ...run, result: evaluateHistory(history), ...overrides })).toEqual(
    expected,
  );
});
