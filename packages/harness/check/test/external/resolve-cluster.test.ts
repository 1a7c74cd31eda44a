import { ClusterError } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { resolveCluster } from '../../src/external/resolve-cluster.js';
import { parseEndpoints } from '../../src/external/endpoints.js';
import { explainEndpointError } from '../../src/external/inspect-endpoints.js';
import type { EndpointInfo, MemberIdentity } from '../../src/external/inspect-endpoints.js';

const members = ['a', 'b', 'c'].map((id) => {
  return { id, name: `n-${id}`, clientUrls: [`http://${id}:2379`] };
});
const createIdentity = (memberId: string, clusterId = 'one'): MemberIdentity => ({
  clusterId,
  memberId,
  members,
});
const createEndpoint = (id: string, overrides: Partial<EndpointInfo> = {}): EndpointInfo => {
  const apis = { v2: createIdentity(id), v3: createIdentity(id) };
  return { url: `http://${id}:2379`, version: '3.4.23', isProxy: false, apis, ...overrides };
};
const createEndpointWithV3Error = (id: string, v3: string): EndpointInfo =>
  createEndpoint(id, { apis: { v2: createIdentity(id), v3 } });

describe('endpoint parsing and error messages', () => {
  it('parses endpoints like etcdctl', () => {
    expect(parseEndpoints('10.0.0.1:2379, https://b:2379/,[::1]:2379', false)).toEqual([
      'http://10.0.0.1:2379',
      'https://b:2379',
      'http://[::1]:2379',
    ]);
    expect(parseEndpoints('db1:2379', true)).toEqual(['https://db1:2379']);
  });

  it.each([
    ['', 'no endpoints were given'],
    ['http:/a:2379', '"http:/a:2379" is not a valid endpoint'],
    ['htp://a:2379', 'is not a valid endpoint'],
    ['a:99999', 'is not a valid endpoint'],
    ['http://a:2379/v2', 'must not have a path'],
    ['a:2379,http://a:2379', 'listed twice'],
    ['http://root:secret@a:2379', '"http://root@a:2379" contains credentials'],
  ])('rejects "%s"', (text, message) => {
    expect(() => parseEndpoints(text, false)).toThrow(message);
  });

  it.each([
    [
      'http://a',
      'connect ECONNREFUSED 10.0.0.1:80',
      /^connection refused; .* etcd usually listens on 2379$/,
    ],
    ['http://a:1', 'connect ECONNREFUSED 10.0.0.1:1', /^connection refused$/],
    ['https://a:1', 'self-signed certificate in certificate chain', /--cacert$/],
    ['http://a:1', '200 <html>', /^not an etcd server: the response was "200 <html>"$/],
  ])('explains the error from %s: "%s"', (url, message, expected) => {
    expect(explainEndpointError(url, message)).toMatch(expected);
  });
});

describe('resolveCluster', () => {
  it('chooses v3 by default if all members serve it', () => {
    expect(resolveCluster([createEndpoint('b'), createEndpoint('a')], undefined)).toMatchObject({
      api: 'v3',
      members: [{ name: 'n-b' }, { name: 'n-a' }],
      unasked: ['n-c'],
    });
    expect(resolveCluster([createEndpoint('a')], 'v2').api).toBe('v2');
  });

  it('falls back to v2 only if a member does not serve v3 at all', () => {
    expect(
      resolveCluster(
        [createEndpoint('a'), createEndpointWithV3Error('b', '404: 404 page not found')],
        undefined,
      ).api,
    ).toBe('v2');
    const unauthorized = [createEndpointWithV3Error('a', 'etcdserver: authentication failed')];
    expect(() => resolveCluster(unauthorized, undefined)).toThrow('authentication failed');
  });

  it.each([
    [[createEndpoint('a', { isProxy: true })], 'http://a:2379 is a proxy'],
    [[createEndpoint('a'), { ...createEndpoint('a'), url: 'http://x' }], 'are the same member'],
    [
      [
        createEndpoint('a'),
        createEndpoint('b', { apis: { v2: '', v3: createIdentity('b', 'two') } }),
      ],
      'different clusters: http://a:2379 (cluster one), http://b:2379 (cluster two)',
    ],
    [[createEndpoint('a', { apis: { v2: 'none', v3: '404' } })], 'does not serve a client API'],
  ])('rejects endpoints that do not form one cluster (case %#)', (endpoints, message) => {
    expect(() => resolveCluster(endpoints, undefined)).toThrow(ClusterError);
    expect(() => resolveCluster(endpoints, undefined)).toThrow(message);
  });
});
