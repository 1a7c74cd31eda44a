// Tests the repetition of a set-up that a slow host can defeat.
import { expect, it } from 'vitest';
import { repeatSetUp } from '../../src/testing/failover-steps.js';

it('returns the first result that is neither undefined nor false', async () => {
  const results = [undefined, false, 0, 1] as const;

  expect(await repeatSetUp('a result', (attempt) => Promise.resolve(results[attempt - 1]))).toBe(0);
});

it('names the situation that never arose', async () => {
  await expect(repeatSetUp('a lagging follower', () => Promise.resolve(false))).rejects.toThrow(
    'expected a lagging follower, but that did not happen in 4 attempts',
  );
});

it('does not retry after an error, which may be a violation', async () => {
  const setUp = (attempt: number): Promise<boolean> =>
    attempt === 1 ? Promise.reject(new Error('stale read')) : Promise.resolve(true);

  await expect(repeatSetUp('a result', setUp)).rejects.toThrow('stale read');
});
