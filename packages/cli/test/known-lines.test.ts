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
])('prints the last %d lines in log order', async (tail, expected, isTruncated) => {
  const chunks = [[1, 2], [3, 4, 5, 6], [7], [8]].map((times) => times.map(line));
  const logs = { next: () => Promise.resolve(chunks.shift() ?? []), remainder: () => [line(9)] };
  const printed: string[] = [];

  const options = { logs, fits: () => true, events: [], tail, isFollowed: false };
  const result = await showKnown(options, (entry) =>
    printed.push('text' in entry ? entry.text : ''),
  );

  expect([printed.join(''), result]).toEqual([expected, { isNothing: false, isCut: isTruncated }]);
});
