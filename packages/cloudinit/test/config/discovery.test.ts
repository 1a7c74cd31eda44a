// Tests how etcd2's discovery settings are classified, including how a placeholder is distinguished
// from a real URL.
import { describe, expect, it } from 'vitest';
import { parseBody } from '../support/cloud-config.js';

const startEtcd2Unit = '  units: [{name: etcd2.service, command: start}]\n';

function parseWithDiscovery(value: string): ReturnType<typeof parseBody> {
  return parseBody(`coreos:\n  etcd2:\n    name: a\n    discovery: ${value}\n${startEtcd2Unit}`);
}

describe('discovery URLs', () => {
  it.each([
    'https://discovery.etcd.io/0123456789abcdef0123456789abcdef',
    'https://discovery.etcd.io/60887e46255f4efew37077ccf12b5f06a54a',
    'https://discovery.etcd.io/my-token',
    'http://10.0.0.1:4001/v2/keys/discovery/one/',
    'http://$private_ipv4:2379/v2/keys/_etcd/registry/abc',
    'http://[fe80::1]:2379/v2/keys/abc%20d',
    'http://user:pass@host:2379/abc',
  ])('accepts %s', (url) => {
    const { config, advice } = parseWithDiscovery(url);

    expect(config.discovery).toEqual({ kind: 'url', url });
    expect(advice).toEqual([]);
  });

  it.each([
    ['https://discovery.etcd.io/<token>', '<token> was never filled in'],
    ['<token>', '<token> was never filled in'],
    ['TOKEN', 'TOKEN was never filled in'],
    ['DISCOVERY_URL', 'DISCOVERY_URL was never filled in'],
    ['https://discovery.etcd.io/YOUR_TOKEN_HERE', 'YOUR_TOKEN_HERE was never filled in'],
    ['https://discovery.etcd.io/token', 'token was never filled in'],
    ['https://discovery.etcd.io/xxxxxxxx', 'xxxxxxxx was never filled in'],
    ['$token', '$token was never filled in'],
    ['$coreos_discovery_token', '$coreos_discovery_token was never filled in'],
    ['https://discovery.etcd.io/${token}', '${token} was never filled in'],
    ['https://discovery.etcd.io/{{ token }}', '{{ token }} was never filled in'],
    ['"{{ discovery_url }}"', '{{ discovery_url }} was never filled in'],
    ['"%DISCOVERY_URL%"', '%DISCOVERY_URL% was never filled in'],
    ['"@@DISCOVERY@@"', '@@DISCOVERY@@ was never filled in'],
    ['https://discovery.etcd.io/', 'the URL has no token'],
    [
      'https://discovery.etcd.io/new?size=3',
      'this URL creates tokens: use the URL that it returns',
    ],
    ['discovery.etcd.io/abc', 'discovery.etcd.io/abc is not a URL'],
  ])('reports %s as not filled in', (value, problem) => {
    const { config, advice } = parseWithDiscovery(value);

    expect(config.discovery).toMatchObject({ kind: 'unfilled', problem, line: 5, column: 16 });
    expect(advice).toMatchObject([{ rule: 'unfilled-discovery', line: 5, message: problem }]);
    expect(advice[0]?.hint).toContain('/new?size=3');
  });
});

describe('other discovery settings', () => {
  it.each([
    ['no etcd2 section', 'hostname: a\n', { kind: 'none' }],
    ['an empty section', 'coreos:\n  etcd2:\n', { kind: 'none' }],
    [
      'a static member list',
      'coreos: {etcd2: {initial-cluster: "a=http://a:1"}}\n',
      { kind: 'static' },
    ],
    ['DNS discovery', 'coreos: {etcd2: {discovery-srv: example.com}}\n', { kind: 'static' }],
    [
      'no bootstrap setting',
      'coreos:\n  etcd2:\n    proxy: on\n',
      { kind: 'missing', line: 3, column: 3 },
    ],
    [
      'a comment instead of the URL',
      'coreos:\n  etcd2:\n    name: a\n    discovery: #TOKEN\n',
      { kind: 'missing', line: 5, column: 5 },
    ],
    [
      'a second, empty discovery key',
      'coreos: {etcd2: {discovery: http://a/b}}\ncoreos: {etcd2: {discovery: }}\n',
      { kind: 'url', url: 'http://a/b' },
    ],
  ])('classifies a config with %s', (_, body, discovery) => {
    expect(parseBody(body).config.discovery).toEqual(discovery);
  });

  it.each([
    [false, 'Environment=ETCD_INITIAL_CLUSTER=a=http://10.0.0.1:2380'],
    [false, 'Environment="A=b" "ETCD_DISCOVERY_SRV=example.com"'],
    [false, 'ExecStart=/usr/bin/etcd2 --discovery https://example.com/a'],
    [true, 'Environment=ETCD_INITIAL_CLUSTER_STATE=new'],
    [true, 'Environment="ETCD_DISCOVERY="'],
    [true, '# Environment=ETCD_INITIAL_CLUSTER=a=http://10.0.0.1:2380'],
  ])('warns (%s) that etcd2 cannot find its cluster if a drop-in has %s', (warns, line) => {
    const units = `  units:\n    - name: etcd2.service\n      drop-ins:\n        - name: a.conf\n          content: |\n            [Service]\n            ${line}\n`;
    const { advice } = parseBody(`coreos:\n  etcd2:\n    name: a\n${units}`);

    expect(advice.some(({ rule }) => rule === 'no-discovery')).toBe(warns);
  });

  it('warns if neither discovery nor initial-cluster is set', () => {
    expect(parseBody(`coreos:\n  etcd2:\n    name: a\n${startEtcd2Unit}`).advice).toMatchObject([
      {
        line: 3,
        column: 3,
        message: 'neither discovery nor initial-cluster is set: etcd2 cannot find its cluster',
        hint: 'Corral fills this in for its own clusters; other machines need discovery: URL',
      },
    ]);
  });
});
