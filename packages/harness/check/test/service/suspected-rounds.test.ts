// Tests which rounds are blamed for an anomaly that no verification has tied to one round.
import { expect, it } from 'vitest';
import { evaluateHistory } from '../../src/report/report.js';
import { describeSuspectedRounds } from '../../src/service/suspected-rounds.js';
import type { AnomalousRun } from '../../src/service/suspected-rounds.js';
import { createWrite, toRound } from '../support/fake-service.js';

const historyOrigin = 500_000;
const toTime = (second: number): number => historyOrigin + second * 1_000;
const injected = [
  toRound('partition w1', 'kill w2'),
  toRound('power-loss w1'),
  toRound('pause w3'),
];
const first = 'round 1: partition w1 -x- the others + kill w2 for 5 s';
const second = 'round 2: power-loss w1 for 5 s';
// The rounds last from 10 to 15 s, from 20 to 25 s, and from 30 to 35 s. No write succeeds in the second round.
const periods = [10, 20, 30].map((start) => ({ from: toTime(start), to: toTime(start + 5) }));
const writeSeconds = [1, 5, 11, 13, 16, 18, 19, 26, 31, 36];

it.for<[string, readonly number[], string | undefined, Partial<AnomalousRun>?]>([
  ['all faults of the round of a loss', [13], first],
  ['a round whose loss outlasts it', [13, 16], first],
  ['the crash that follows a loss', [18, 19], second],
  ['both rounds that a loss spans', [13, 16, 18, 19], `${first}, or ${second}`],
  ['the round of the largest loss', [11, 18, 19, 31], second],
  ['no round for a loss that ended before the first', [1], undefined],
  [
    'a later corruption',
    [1],
    'round 3: corrupt w3 for 5 s',
    { injected: injected.with(2, toRound('corrupt w3')) },
  ],
  [
    'no other round if a loss ends in the verified one',
    [13, 16, 18, 19, 26, 31],
    undefined,
    { hasAnomaly: true },
  ],
  [
    'a round whose loss showed late',
    [13],
    `${first}, or round 3: pause w3 for 5 s`,
    { hasAnomaly: true },
  ],
  ['the round before another anomaly', [], second, { anomalyAt: toTime(26) }],
  ['no round without an anomaly', [], undefined],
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

  expect(describeSuspectedRounds({ ...run, result: evaluateHistory(history), ...overrides })).toBe(
    expected,
  );
});
