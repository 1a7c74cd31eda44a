// Tests that the fake clock is not disturbed by work that earlier tests have left in the process.
import { systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { installFakeClock } from './support/fake-clock.js';

it('leaves a loop that started before the fake clock on the real clock', async () => {
  const testEnded = new AbortController();
  const loop = Promise.resolve().then(async () => {
    while (!testEnded.signal.aborted) await systemClock.sleep(1);
  });
  onTestFinished(() => testEnded.abort());
  const { settle, now } = installFakeClock();

  await settle(systemClock.sleep(60_000));
  testEnded.abort();
  await loop;

  expect(now()).toBe(60_000);
});
