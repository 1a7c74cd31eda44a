// Tests `--tail` on logs that are read in chunks.
import { expect, it } from 'vitest';
import { showKnown } from '../src/commands/logs/known-lines.js';

const line = (time: number) => ({ node: 'n1', text: `${time}`, time: `${time}` });

it.each([
  [0, '', true],
  [1, '9', true],
  [4, '6789', true],
  [9, '123456789', false],
  [Infinity, '123456789', false],
])('prints the last %d lines in log order', async (tail, expected, isCut) => {
  const pieces = [[1, 2], [3, 4, 5, 6], [7], [8]].map((times) => times.map(line));
  const logs = { next: () => Promise.resolve(pieces.shift() ?? []), remainder: () => [line(9)] };
  const shown: string[] = [];

  const known = { logs, fits: () => true, events: [], tail, isFollowed: false };
  const told = await showKnown(known, (one) => shown.push('text' in one ? one.text : ''));

  expect([shown.join(''), told]).toEqual([expected, { isNothing: false, isCut }]);
});
