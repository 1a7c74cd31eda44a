import { expect, it } from 'vitest';
import { SharedQuery } from '../../../src/model/runtime/shared-query.js';

it('gives the callers beyond the limit one run that starts after their calls', async () => {
  let runCount = 0;
  const query = new SharedQuery(() => Promise.resolve(++runCount), 2);
  const runFive = () => Promise.all(Array.from({ length: 5 }, () => query.run()));

  expect(await runFive()).toEqual([1, 2, 3, 3, 3]);
  expect(await runFive()).toEqual([4, 5, 6, 6, 6]);
});

it('starts the next run after a failure', async () => {
  let runCount = 0;
  const query = new SharedQuery(() =>
    ++runCount === 1 ? Promise.reject(new Error('failed')) : Promise.resolve(runCount),
  );

  const results = await Promise.allSettled([query.run(), query.run(), query.run()]);

  expect(results).toMatchObject([{ status: 'rejected' }, { value: 2 }, { value: 2 }]);
});
