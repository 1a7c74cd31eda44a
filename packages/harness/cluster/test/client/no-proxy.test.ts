import { expect, it } from 'vitest';
import { withNoProxy, noProxyWithoutNodes, noProxyChanges } from '../../src/client/no-proxy.js';

const plan = { nodes: [{ address: '127.34.0.1' }, { address: '127.34.0.2' }] } as never;

it('adds the nodes to no_proxy only if a proxy is set', () => {
  const environment = { HTTP_PROXY: 'http://proxy:3128', no_proxy: 'internal' };
  const extended = 'internal,localhost,127.0.0.1,127.34.0.1,127.34.0.2';

  expect(withNoProxy(environment, plan, ['http://127.34.0.1:2379'])).toEqual({
    ...environment,
    no_proxy: extended,
    NO_PROXY: extended,
  });
  expect(withNoProxy({}, plan)).toEqual({});
});

it('extends no_grpc_proxy if it is set', () => {
  const environment = { grpc_proxy: 'http://proxy:3128', no_grpc_proxy: 'internal' };

  expect(withNoProxy(environment, plan)['no_grpc_proxy']).toContain('internal,localhost,');
  expect(withNoProxy({ ...environment, no_grpc_proxy: '' }, plan)['no_grpc_proxy']).toBe('');
});

it('does not append to `no_proxy=*`, because the wildcard works only as the sole entry', () => {
  expect(noProxyChanges({ http_proxy: 'http://p', no_proxy: '*', NO_PROXY: '*' }, plan)).toEqual(
    [],
  );
});

it('removes node addresses from no_proxy without knowing their cluster', () => {
  const original = { http_proxy: 'http://p:1', no_proxy: 'internal,localhost,127.0.0.1' };
  const withNodes = { ...original, ...Object.fromEntries(noProxyChanges(original, plan)) };

  expect(Object.fromEntries(noProxyWithoutNodes(withNodes))).toEqual({
    no_proxy: original.no_proxy,
    NO_PROXY: original.no_proxy,
  });
  expect(noProxyWithoutNodes(original)).toEqual([]);
});
