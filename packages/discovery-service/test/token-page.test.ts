// Tests what a token's status page says about its registrations.
import { expect, it } from 'vitest';
import { renderTokenPage } from '../src/token-page.js';

const registrations = [
  { id: 'a', value: '<&">', createdIndex: 3 },
  { id: 'b', value: '', createdIndex: 1 },
  { id: 'c', value: '', createdIndex: 2 },
];
const render = (size: number): string => renderTokenPage({ token: 'mine', size, registrations });

it('numbers the members in the order in which they registered', () => {
  const rows = [...render(2).matchAll(/<tr><td>(.*?)<\/td><td>(\w+)/g)];

  expect(rows.map(([, position, id]) => `${position} ${id}`)).toEqual(['1 b', '2 c', 'late a']);
});

it.each([
  [2, 'Members: 2 of 2. The cluster is complete.'],
  [5, 'Members: 3 of 5. Waiting for 2 more.'],
])('with size %i, says %j', (size, summary) => {
  expect(render(size)).toContain(summary);
});

it('explains "late" only if a machine is late', () => {
  expect(render(2)).toContain('Machines marked "late"');
  expect(render(3)).not.toContain('Machines marked "late"');
});

it('escapes the values', () => {
  expect(render(3)).toContain('<td>&lt;&amp;&quot;&gt;</td>');
});
