// Tests the argument parsing of `npm run bench`.
import { expect, it } from 'vitest';
import { parseOptions, formatUsageError } from '../src/options.js';
import { allBenchmarks } from '../src/benchmarks/all.js';

const selectIds = (...args: string[]): readonly string[] => {
  const options = parseOptions(args);
  return options === 'help' ? [] : options.benchmarks.map(({ id }) => id);
};

it('skips long benchmarks unless they are named or --all is set', () => {
  expect(selectIds()).toContain('put-64');
  expect(selectIds()).not.toContain('growth');
  expect(selectIds('--all')).toContain('growth');
  expect(selectIds('--all')).not.toContain('v3-larger-lists');
  expect(selectIds('growth', 'get')).toEqual(['growth', 'get']);
});

it.each([
  [['put'], 'no such row: put. Available rows: put-1 '],
  [['components', 'get'], 'components: cannot be combined with other rows'],
  [['get', '--slowest'], '--slowest: works only with the row v3-put'],
  [['v3-put', '--slowest', '--trace'], '--slowest and --trace: use only one of them'],
  [['--rounds', '1.5'], '--rounds 1.5: expected a whole number'],
  [['--seconds', '0'], '--seconds 0: expected a number above 0'],
  [['--tolerance', 'ten'], '--tolerance ten: expected a number above 0'],
  [['-o', 'yaml'], '-o yaml: expected table or json'],
])('rejects the arguments %j with a clear error', (args, message) => {
  expect(() => parseOptions(args)).toThrow(message);
});

it('points to --help after a usage error', () => {
  expect(formatUsageError(new Error('no'))).toBe('no\nSee npm run bench -- --help\n');
});

it('only the large-list benchmarks among the v3 benchmarks require the v2 API', () => {
  const requiringV2 = allBenchmarks.filter(({ id, api }) => id.startsWith('v3-') && api !== 'v3');

  expect(requiringV2.map(({ id }) => id)).toEqual(['v3-large-lists', 'v3-larger-lists']);
});
