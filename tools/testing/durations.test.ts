import { expect, it } from 'vitest';
import { divideIntoShards, mergeDurations, sortLongestFirst } from './durations.js';

const durations = { a: 90, b: 50, c: 40, x: 300, y: 200 };
const files = [
  ...['c', 'new', 'a', 'b'].map((path) => ({ path, phase: 0 })),
  ...['y', 'x'].map((path) => ({ path, phase: 1 })),
];
const toPaths = (list: typeof files): string => list.map(({ path }) => path).join(' ');

it('updates measured files, keeps the others, and drops fast and deleted files', () => {
  const table = { 'nx.json': 9, 'package.json': 9, LICENSE: 9, deleted: 9 };

  expect(mergeDurations(table, { 'nx.json': 20.4, LICENSE: 2 })).toEqual({
    'nx.json': 20,
    'package.json': 9,
  });
});

it('starts the longest files first, and unlisted ones last', () => {
  expect(toPaths(sortLongestFirst(files, durations))).toBe('x y a b c new');
});

it('balances each phase across the shards, whatever the order of the files', () => {
  for (const input of [files, files.toReversed()])
    expect(divideIntoShards(input, durations, 2).map(toPaths)).toEqual(['y a new', 'x b c']);
});

it.each([1, 3, 4, 9])('puts every file into exactly one of %i shards', (count) => {
  const shards = divideIntoShards(files, durations, count);

  expect(shards).toHaveLength(count);
  expect(toPaths(sortLongestFirst(shards.flat(), durations))).toBe('x y a b c new');
});
