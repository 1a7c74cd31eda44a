import { expect, it } from 'vitest';
import { nearestName } from '../../src/text/nearest-name.js';

it.each([
  ['hostnam', 'hostname'],
  ['discvoery', 'discovery'],
  ['units', undefined],
])('maps the mistyped name %s to the suggestion %s', (input, suggestion) => {
  expect(nearestName(input, ['users', 'hostname', 'discovery'])).toBe(suggestion);
});
