import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { longestGapMs } from './latency.js';
import { Limits } from './limits.js';

it('a write gap that has not ended counts up to the end of the range', () => {
  const now = systemClock.now();
  const history = { operations: [], marks: [] };

  expect(longestGapMs(history, { from: now - 5_000 })).toBeGreaterThanOrEqual(5_000);
  expect(longestGapMs(history, { from: now - 5_000, to: now - 4_000 })).toBe(1_000);
});

it('a busy host extends limits on durations, but not on elections', () => {
  const [idle, busy] = [new Limits('idle', () => 1), new Limits('busy', () => 2)];

  expect(() => idle.expectDuration('gap', 5_000, 3_000)).toThrow('gap, in ms');
  expect(() => busy.expectDuration('gap', 5_000, 3_000)).not.toThrow();
  expect(() => busy.expectElections('new terms', 2, 1)).toThrow('new terms');
});

it('a missing measurement fails even on a very busy host', () => {
  expect(() => new Limits('very busy', () => 10).expectDuration('p50', NaN, 20)).toThrow('p50');
});
