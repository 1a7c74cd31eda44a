// Tests which endpoints make up one cluster, and which API is chosen for it.
import { ClusterError } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { choose } from '../../src/guest/choose.js';
import { readEndpoints } from '../../src/guest/endpoints.js';
import { explainSilence } from '../../src/guest/survey.js';
import type { Found, Served } from '../../src/guest/survey.js';

const members = ['a', 'b', 'c'].map((id) => {
  return { id, name: `n-${id}`, clientUrls: [`http://${id}:2379`] };
});
const served = (memberId: string, clusterId = 'one'): Served => ({ clusterId, memberId, members });
const found = (id: string, more: Partial<Found> = {}): Found => {
  const apis = { v2: served(id), v3: served(id) };
  return { url: `http://${id}:2379`, version: '3.4.23', isProxy: false, apis, ...more };
};
const without = (id: string, v3: string): Found => found(id, { apis: { v2: served(id), v3 } });

describe('endpoints', () => {
  it('parses endpoints like etcdctl', () => {
    expect(readEndpoints('10.0.0.1:2379, https://b:2379/,[::1]:2379', false)).toEqual([
      'http://10.0.0.1:2379',
      'https://b:2379',
      'http://[::1]:2379',
    ]);
    expect(readEndpoints('db1:2379', true)).toEqual(['https://db1:2379']);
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
    expect(() => readEndpoints(text, false)).toThrow(message);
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
  ])('explains the error from %s: "%s"', (url, said, expected) => {
    expect(explainSilence(url, said)).toMatch(expected);
  });
});

describe('resolveCluster', () => {
  it('chooses v3 if all members serve it, and lists members without an endpoint', () => {
    expect(choose([found('b'), found('a')], undefined)).toMatchObject({
      api: 'v3',
      members: [{ name: 'n-b' }, { name: 'n-a' }],
      unasked: ['n-c'],
    });
    expect(choose([found('a')], 'v2').api).toBe('v2');
  });

  it('falls back to v2 if v3 is missing, but not if it rejects the request', () => {
    expect(choose([found('a'), without('b', '404: 404 page not found')], undefined).api).toBe('v2');
    const refused = [without('a', 'etcdserver: authentication failed')];
    expect(() => choose(refused, undefined)).toThrow('authentication failed');
  });

  it.each([
    [[found('a', { isProxy: true })], 'http://a:2379 is a proxy'],
    [[found('a'), { ...found('a'), url: 'http://x' }], 'are the same member'],
    [
      [found('a'), found('b', { apis: { v2: '', v3: served('b', 'two') } })],
      'different clusters: http://a:2379 (cluster one), http://b:2379 (cluster two)',
    ],
    [[found('a', { apis: { v2: 'none', v3: '404' } })], 'does not serve a client API'],
  ])('rejects endpoints that do not form one cluster (case %#)', (all, message) => {
    expect(() => choose(all, undefined)).toThrow(ClusterError);
    expect(() => choose(all, undefined)).toThrow(message);
  });
});
