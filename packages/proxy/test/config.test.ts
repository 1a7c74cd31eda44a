// Tests of etcd-proxy's flags and environment variables.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readProxyConfig } from '../src/config.js';
import { makeTestDir } from './support/fixture.js';

const clusterFlags = ['-initial-cluster', 'n1=http://127.0.0.1:1'];

it('prefers flags to environment variables, and defaults to read-write mode', () => {
  const environment = {
    ETCD_DISCOVERY: 'http://127.0.0.1:1/token',
    ETCD_PROXY_FAILURE_WAIT: '7',
    ETCD_PROXY_DIAL_TIMEOUT: '8',
  };

  expect(readProxyConfig(['--proxy-dial-timeout=9'], environment)).toMatchObject({
    config: {
      proxy: 'on',
      discovery: 'http://127.0.0.1:1/token',
      proxyFailureWaitMs: 7,
      proxyDialTimeoutMs: 9,
    },
  });
  expect(readProxyConfig([...clusterFlags, '-proxy', 'readonly'], {})).toMatchObject({
    config: { proxy: 'readonly' },
  });
});

it('accepts a flag that only applies to members, and logs that it has no effect', () => {
  const result = readProxyConfig([...clusterFlags, '-election-timeout', '500'], {});

  expect(result).toMatchObject({
    config: { notices: ['-election-timeout=500 has no effect: only members use it'] },
  });
});

it.each([
  [[], 1, /^no cluster to forward to\. Set one of -initial-cluster/],
  [
    [...clusterFlags, '-proxy', 'off'],
    2,
    /Choose one of readonly, on\nusage: etcd-proxy .*\n +start an etcd proxy/,
  ],
  [
    [...clusterFlags, '-discovery-srv', 'a.test'],
    1,
    /multiple discovery.* See 'etcd-proxy --help'/,
  ],
  [['-discovery', 'token'], 1, /-discovery=token is not a valid discovery URL/],
  [['-initial-cluster', 'n1=n1:2380'], 1, /URL scheme must be http or https/],
  [['-discovry', 'x'], 2, /Did you mean -discovery\?/],
  [[...clusterFlags, '-listen-client-urls', 'https://127.0.0.1:1'], 1, /cannot listen on TLS/],
])('rejects %j', (args, code, message) => {
  expect(readProxyConfig([...args, '-data-dir', makeTestDir()], {})).toMatchObject({
    code,
    stderr: expect.stringMatching(message) as string,
  });
});

it('needs no cluster flags if the data directory has saved peers', () => {
  const dataDir = makeTestDir();
  mkdirSync(join(dataDir, 'proxy'));
  writeFileSync(join(dataDir, 'proxy/cluster'), '{"PeerURLs":["http://127.0.0.1:1"]}');

  expect(readProxyConfig(['-data-dir', dataDir], {}).kind).toBe('config');
});

it('rejects a data directory that belongs to a member', () => {
  const dataDir = makeTestDir();
  mkdirSync(join(dataDir, 'member'));

  expect(readProxyConfig([...clusterFlags, '-data-dir', dataDir], {})).toMatchObject({
    code: 1,
    stderr: `${dataDir} is the data directory of a member. Use a different -data-dir for the proxy\n`,
  });
});

it("accepts -discovery-srv alone, and defaults to etcd's intervals and timeouts", () => {
  expect(readProxyConfig(['-discovery-srv', 'a.test'], {})).toMatchObject({
    config: {
      discoverySrv: 'a.test',
      proxyRefreshIntervalMs: 30_000,
      proxyWriteTimeoutMs: 5_000,
      proxyReadTimeoutMs: 0,
    },
  });
});
