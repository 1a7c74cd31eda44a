import { expect, it } from 'vitest';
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
