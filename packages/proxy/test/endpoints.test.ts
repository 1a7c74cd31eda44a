// Tests how the member for a request is chosen.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { EndpointBalancer } from '../src/endpoints.js';

function createEndpoints(...urls: string[]): EndpointBalancer {
  const endpoints = new EndpointBalancer(5_000);
  endpoints.refresh(urls);
  return endpoints;
}

it('rotates which endpoint comes first', () => {
  const endpoints = createEndpoints('a', 'b', 'c');

  const orders = [1, 2, 3, 4].map(() => endpoints.available(0).join(''));

  expect(new Set(orders.slice(0, 3))).toEqual(new Set(['abc', 'bca', 'cab']));
  expect(orders[3]).toBe(orders[0]);
});

it('skips a failed endpoint until failureWaitMs has passed', () => {
  const endpoints = createEndpoints('a', 'b');

  endpoints.markFailed('a', 100);

  expect(endpoints.available(5_099)).toEqual(['b']);
  expect([...endpoints.available(5_100)].sort()).toEqual(['a', 'b']);
});

it('keeps skipping a failed endpoint after the list is refreshed', () => {
  const endpoints = createEndpoints('a', 'b');
  endpoints.markFailed('a', 0);
  endpoints.markFailed('z', 0);

  const count = endpoints.refresh(['c', 'a', 'a']);

  expect([count, endpoints.list(1), endpoints.list(5_000)]).toEqual([2, ['c'], ['c', 'a']]);
});

it('keeps the last good list when a refresh finds nothing', () => {
  const endpoints = createEndpoints('a', 'b');

  endpoints.refresh([]);

  expect([endpoints.size, endpoints.list(0)]).toEqual([2, ['a', 'b']]);
});

it('lists the endpoints without advancing the rotation', () => {
  const endpoints = createEndpoints('a', 'b');
  const first = endpoints.available(0)[0];

  endpoints.list(0);
  endpoints.list(0);

  expect(endpoints.available(0)[0]).not.toBe(first);
});

it('spreads requests evenly while all endpoints are healthy', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 7 }), fc.integer({ min: 1, max: 20 }), (size, rounds) => {
      const urls = Array.from({ length: size }, (_, i) => `u${i}`);
      const endpoints = createEndpoints(...urls);
      const counts = new Map<string, number>();

      for (let i = 0; i < size * rounds; i += 1) {
        const [first = ''] = endpoints.available(0);
        counts.set(first, (counts.get(first) ?? 0) + 1);
      }

      expect([...counts.values()]).toEqual(urls.map(() => rounds));
    }),
  );
});

it('still rotates after all endpoints were unavailable', () => {
  const balancer = new EndpointBalancer(5);
  balancer.available(0);
  balancer.refresh(['a', 'b', 'c']);

  expect([0, 0, 0].map((now) => balancer.available(now)[0])).toEqual(['b', 'c', 'a']);
});

it('counts the endpoints that it keeps if the new list is empty', () => {
  const balancer = new EndpointBalancer(5);
  balancer.refresh(['a', 'b']);

  expect(balancer.refresh([])).toBe(2);
});
