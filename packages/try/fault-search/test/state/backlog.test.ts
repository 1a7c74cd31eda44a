// Tests that Corral skips redundant faults. If the application has simply returned the injected
// error twice for one kind of request, it will most likely do so again.
import { expect, it } from 'vitest';
import { getVerdict } from '../../src/index.js';
import { createTests, propagating, searchSuite, surviving } from '../support/simulated-search.js';

const tests = createTests('a b c d', (key) => propagating(`Put jobs/${key}`));

it('skips similar requests once the application has passed the injected error on to two tests', async () => {
  const { result, faultedRuns } = await searchSuite({ ...tests, e: propagating('Get jobs/e') });

  expect(faultedRuns.map((run) => run[0]).sort()).toEqual(['a', 'b', 'e']);
  expect(result).toMatchObject({
    redundant: [
      { test: 'c', name: 'Put jobs/c' },
      { test: 'd', name: 'Put jobs/d' },
    ],
    untried: [],
    coverage: { faulted: 3, redundant: 2, idle: 0 },
  });
  expect(getVerdict(result)).toBe('passed-up');
});

it('skips no faults when the application has passed the injected error on to only one test', async () => {
  const others = createTests('b c d', (key) => surviving(`Put jobs/${key}`));

  const { result } = await searchSuite({ ...tests, ...others });

  expect([result.coverage?.tried, result.redundant]).toEqual([4, []]);
});

it('skips no faults in strict mode', async () => {
  const { result } = await searchSuite(tests, { isStrict: true });

  expect([result.coverage?.tried, result.redundant]).toEqual([4, []]);
});
