import { expect, it } from 'vitest';
import { besideProxies, formerExceptions, newExceptions } from '../../src/context/proxies.js';

const plan = { nodes: [{ address: '127.34.0.1' }, { address: '127.34.0.2' }] } as never;

it('adds the nodes to no_proxy only if a proxy is set', () => {
  const given = { HTTP_PROXY: 'http://proxy:3128', no_proxy: 'intern' };
  const widened = 'intern,localhost,127.0.0.1,127.34.0.1,127.34.0.2';

  expect(besideProxies(given, plan, ['http://127.34.0.1:2379'])).toEqual({
    ...given,
    no_proxy: widened,
    NO_PROXY: widened,
  });
  expect(besideProxies({}, plan)).toEqual({});
});

it('extends no_grpc_proxy if it is set', () => {
  const given = { grpc_proxy: 'http://proxy:3128', no_grpc_proxy: 'intern' };

  expect(besideProxies(given, plan)['no_grpc_proxy']).toContain('intern,localhost,');
  expect(besideProxies({ ...given, no_grpc_proxy: '' }, plan)['no_grpc_proxy']).toBe('');
});

it('does not append to *, which works only as the sole entry', () => {
  expect(newExceptions({ http_proxy: 'http://p', no_proxy: '*', NO_PROXY: '*' }, plan)).toEqual([]);
});

it('removes node addresses from no_proxy without knowing their cluster', () => {
  const before = { http_proxy: 'http://p:1', no_proxy: 'intern,localhost,127.0.0.1' };
  const during = { ...before, ...Object.fromEntries(newExceptions(before, plan)) };

  expect(Object.fromEntries(formerExceptions(during))).toEqual({
    no_proxy: before.no_proxy,
    NO_PROXY: before.no_proxy,
  });
  expect(formerExceptions(before)).toEqual([]);
});
