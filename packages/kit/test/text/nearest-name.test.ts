import { expect, it } from 'vitest';
import { nearestName } from '../../src/text/nearest-name.js';

it.each([
  ['hostnam', 'hostname'],
  ['discvoery', 'discovery'],
  ['units', undefined],
])('given the mistyped name %s, suggests %s', (input, suggestion) => {
  expect(nearestName(input, ['users', 'hostname', 'discovery'])).toBe(suggestion);
});
