// Tests the endpoints' order of preference, and that no endpoint is ever lost.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { EndpointList } from '../src/endpoints.js';

it('drops duplicates and trailing slashes', () => {
  const endpoints = new EndpointList(['http://a/', 'http://b', 'http://a']);

  expect(endpoints.list()).toEqual(['http://a', 'http://b']);
});

it('moves a failed endpoint to the end only if it was the preferred one', () => {
  const endpoints = new EndpointList(['a', 'b', 'c']);

  endpoints.failed('a');
  endpoints.failed('c');

  expect(endpoints.list()).toEqual(['b', 'c', 'a']);
});

it('moves an endpoint that responded to the front, unless it is not in the list', () => {
  const endpoints = new EndpointList(['a', 'b', 'c']);

  endpoints.answered('c');
  endpoints.answered('z');

  expect(endpoints.list()).toEqual(['c', 'a', 'b']);
});

it('replace() keeps the order of existing endpoints and appends new ones', () => {
  const endpoints = new EndpointList(['a', 'b', 'c']);
  endpoints.answered('c');

  endpoints.replace(['d', 'a/', 'c']);

  expect(endpoints.list()).toEqual(['c', 'a', 'd']);
});

it('contains each configured endpoint exactly once after any sequence of operations', async () => {
  const url = fc.constantFrom('a', 'b', 'c', 'd', 'e');
  const step = fc.oneof(
    fc.record({ kind: fc.constant('failed' as const), url }),
    fc.record({ kind: fc.constant('answered' as const), url }),
    fc.record({ kind: fc.constant('replace' as const), urls: fc.array(url, { minLength: 1 }) }),
  );
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const endpoints = new EndpointList(['a', 'b', 'c']);
      let expected = ['a', 'b', 'c'];

      for (const operation of steps) {
        if (operation.kind === 'replace') endpoints.replace((expected = operation.urls));
        else endpoints[operation.kind](operation.url);
      }

      expect([...endpoints.list()].sort()).toEqual([...new Set(expected)].sort());
    }),
  );
});
