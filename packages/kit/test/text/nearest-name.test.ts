import { expect, it } from 'vitest';
import { nearestName } from '../../src/text/nearest-name.js';

it.each([
  ['hostnam', 'hostname'],
  ['discvoery', 'discovery'],
  ['units', undefined],
])('maps the mistyped name %s to the suggestion %s', (wrong, meant) => {
  expect(nearestName(wrong, ['users', 'hostname', 'discovery'])).toBe(meant);
});
