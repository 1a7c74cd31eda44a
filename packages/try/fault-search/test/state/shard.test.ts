import { expect, it } from 'vitest';
import { renderFindings, toReportObject } from '../../src/index.js';
import { listTriedRows } from '../../src/report/summary.js';
import { formatTitle } from '../../src/report/wording.js';
import {
  buggyLock,
  createTests,
  propagating,
  searchSuite,
  surviving,
} from '../support/simulated-search.js';
import type { Simulation } from '../support/simulated-search.js';

const manyWrites = Array.from('abcdefghijkl', (key) => `Put ${key}`).join('\n');

function listCategories({ result }: Simulation): readonly string[] {
  return listTriedRows(result).flatMap(({ category, outcomes }) =>
    outcomes.map((outcome) => `${formatTitle(outcome)} ${category}`),
  );
}

it.each([
  [
    'the tests',
    {
      ...createTests('a b c d e', (key) => surviving(`Put ${key}`)),
      f: propagating('Put f'),
      buggyLock,
    },
  ],
  [
    'the faults of a suite with few tests',
    { a: surviving(manyWrites), b: propagating('Put b'), buggyLock },
  ],
])(
  'splits %s across shards, with the same results as a search without shards',
  async (_, tests) => {
    const expected = listCategories(await searchSuite(tests));

    const shards = await Promise.all(
      [1, 2, 3].map((index) => searchSuite(tests, { shard: { index, count: 3 } })),
    );

    expect(shards.flatMap(listCategories).sort()).toEqual(expected.toSorted());
    expect(shards.map(({ faultedRuns }) => faultedRuns.length)).not.toContain(0);
  },
);

const unitTests = createTests('b c d', () => surviving(''));

it('reports a shard whose tests send no requests as empty', async () => {
  const tests = { a: surviving('Put a'), ...unitTests };

  const [first, second] = await Promise.all(
    [1, 2].map((index) => searchSuite(tests, { shard: { index, count: 2 } })),
  );

  expect(toReportObject(first!.result, [])).toMatchObject({ verdict: 'survived' });
  expect(toReportObject(second!.result, [])).toMatchObject({ verdict: 'empty', tried: 0 });
  expect(renderFindings(second!.result, [])).toMatch(/^This shard is empty/);
});

it.each([
  ['one of its tests fails', { ...unitTests, a: () => ({ requests: '', failure: {} }) }],
  ['it has run the whole suite', unitTests],
])('fails a shard without requests if %s', async (_, tests) => {
  await expect(searchSuite(tests, { shard: { index: 1, count: 2 } })).rejects.toThrow(
    'no request reached the cluster',
  );
});
