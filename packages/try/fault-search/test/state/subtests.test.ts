import { expect, it } from 'vitest';
import { buggyLock, searchSuite, surviving } from '../support/simulated-search.js';
import type { SimulatedTest } from '../support/simulated-search.js';

const tests = {
  a: surviving('Put x\nPut y'),
  'a/x': surviving('Put x'),
  'a/y': surviving('Put y'),
};
const failsAlone: SimulatedTest = () => ({ requests: '', failure: {} });

it('injects faults into each subtest instead of into the parent test', async () => {
  const { faultedRuns } = await searchSuite(tests);

  expect(faultedRuns).toEqual(['a/x: Put x#1=answer-lost', 'a/y: Put y#1=answer-lost']);
});

it('injects faults only into the subtest that --test selects', async () => {
  const { faultedRuns } = await searchSuite(tests, { test: 'a/y' });

  expect(faultedRuns).toEqual(['a/y: Put y#1=answer-lost']);
});

it('fails when --test selects a subtest that does not exist', async () => {
  await expect(searchSuite(tests, { test: 'a/z' })).rejects.toThrow('no such test');
});

it('injects faults into the parent test when a subtest cannot pass in isolation', async () => {
  const { result } = await searchSuite({ ...tests, a: buggyLock, 'a/y': failsAlone });

  expect(result.findings).toMatchObject([{ outcome: { shown: { test: 'a' } } }]);
});

it('runs an ordered group as one test after two of its steps have failed in isolation', async () => {
  const group = { a: buggyLock, 'a>1': failsAlone, 'a>2': failsAlone, 'a>3': failsAlone };

  const { runs } = await searchSuite(group);

  expect(runs).toEqual(expect.arrayContaining(['a>2', 'a']));
  expect(runs).not.toContain('a>3');
});
