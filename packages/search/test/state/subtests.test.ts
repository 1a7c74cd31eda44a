import { expect, it } from 'vitest';
import { buggyLock, searchSuite, surviving } from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const tests = {
  a: surviving('Put x\nPut y'),
  'a/x': surviving('Put x'),
  'a/y': surviving('Put y'),
};
const failsAlone: SimulatedTest = () => ({ requests: '', failure: {} });

it('searches subtests instead of their parent', async () => {
  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns).toEqual(['a/x: Put x#1=answer-lost', 'a/y: Put y#1=answer-lost']);
});

it('searches only the subtest that --test names', async () => {
  const { faultedRuns } = await searchSuite(tests, { test: 'a/y' });

  expect(faultedRuns).toEqual(['a/y: Put y#1=answer-lost']);
});

it('rejects --test with a subtest that does not exist', async () => {
  await expect(searchSuite(tests, { test: 'a/z' })).rejects.toThrow('no such test');
});

it('searches the parent of a subtest that needs its siblings', async () => {
  const { result } = await searchSuite({ ...tests, a: buggyLock, 'a/y': failsAlone });

  expect(result.findings).toMatchObject([{ outcome: { shown: { test: 'a' } } }]);
});

it('leaves the rest of an ordered group to its parent once two tests fail alone', async () => {
  const group = { a: buggyLock, 'a>1': failsAlone, 'a>2': failsAlone, 'a>3': failsAlone };

  const { runs } = await searchSuite(group);

  expect(runs).toEqual(expect.arrayContaining(['a>2', 'a']));
  expect(runs).not.toContain('a>3');
});
