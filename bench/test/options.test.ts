// The words behind `npm run bench --`.
import { expect, it } from 'vitest';
import { readOptions, usageError } from '../src/options.js';
import { rows } from '../src/rows.js';

const idsOf = (...words: string[]): readonly string[] => {
  const options = readOptions(words);
  return options === 'help' ? [] : options.rows.map(({ id }) => id);
};

it('plays what is short, or all, or what is named', () => {
  expect(idsOf()).toContain('put-64');
  expect(idsOf()).not.toContain('growth');
  expect(idsOf('--all')).toContain('growth');
  expect(idsOf('growth', 'get')).toEqual(['growth', 'get']);
});

it.each([
  [['put'], 'no such row: put. There are: put-1 '],
  [['components', 'get'], 'components: it is measured alone'],
  [['get', '--slowest'], '--slowest: it is for the row v3-put alone'],
  [['v3-put', '--slowest', '--files'], '--slowest and --files: it is one or the other'],
  [['--rounds', '1.5'], '--rounds 1.5: it is a whole number'],
  [['--seconds', '0'], '--seconds 0: it is a number above 0'],
  [['--tolerance', 'ten'], '--tolerance ten: it is a number above 0'],
  [['-o', 'yaml'], '-o yaml: it is table or json'],
])('%j is refused with a reason', (words, message) => {
  expect(() => readOptions(words)).toThrow(message);
});

it('says where to read on', () => {
  expect(usageError(new Error('no'))).toBe('no\nnpm run bench -- --help tells more\n');
});

it('needs an etcd with the v2 API for no row of v3 but those that list by v2, too', () => {
  const needV2 = rows.filter(({ id, api }) => id.startsWith('v3-') && api !== 'v3');

  expect(needV2.map(({ id }) => id)).toEqual(['v3-large-lists', 'v3-larger-lists']);
});
