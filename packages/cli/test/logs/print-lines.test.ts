// Tests `--tail` on logs that are read in chunks.
import { expect, it } from 'vitest';
import { printBacklog } from '../../src/commands/logs/print-lines.js';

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

  const options = { logs, matches: () => true, events: [], tail, isFollowing: false };
  const result = await printBacklog(options, (entry) =>
    printed.push('text' in entry ? entry.text : ''),
  );

  expect([printed.join(''), result]).toEqual([expected, { isEmpty: false, isTruncated }]);
});
