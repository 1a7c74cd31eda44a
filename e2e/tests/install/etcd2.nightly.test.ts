// Smoke tests for etcd2, its proxy mode and the discovery service as they are distributed to users.
// The tests check that every way to start these programs works. Detailed behavior is tested
// elsewhere.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort, createTestAuthority, startDns } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { initialClusterFlag, createMemberConfigs } from './support/member-flags.js';
import { useDistributions, createTempDir } from './support/distributions.js';

const readyMessage = 'ready to serve client requests';

const distributions = useDistributions('etcd2', 'etcdctl', 'discovery-service');
describe.each(distributions)('%s', { concurrent: true }, (_name, distribution) => {
  it('forms a TLS cluster through HTTPS discovery and turns a surplus node into a proxy', async () => {
    await using tempDir = await createTempDir();
    const ca = createTestAuthority(tempDir.path);
    const { cert, key } = ca.issue('node');
    const tlsFlags = (prefix: string): string[] => [
      `--${prefix}cert-file`,
      cert,
      `--${prefix}key-file`,
      key,
      `--${prefix}trusted-ca-file`,
      ca.cert,
      `--${prefix}client-cert-auth`,
    ];
    const address = `127.0.0.1:${await freePort()}`;
    const configs = await createMemberConfigs(tempDir.path, ['a', 'b', 'late'], 'https');
    const args = ['--discovery', `https://${address}/t`, ...tlsFlags(''), ...tlsFlags('peer-')];
    const trustEnv = { SSL_CERT_FILE: ca.cert };

    await using service = distribution.start('discovery-service', [
      '--addr',
      address,
      '--data-dir',
      join(tempDir.path, 'tokens'),
      '--token',
      't=2',
      '--cert-file',
      cert,
      '--key-file',
      key,
    ]);
    await service.waitForStderr('discovery service is ready');
    await using memberA = distribution.start('etcd2', [...configs[0]!.args, ...args], trustEnv);
    await using memberB = distribution.start('etcd2', [...configs[1]!.args, ...args], trustEnv);
    await Promise.all([memberA.waitForStderr(readyMessage), memberB.waitForStderr(readyMessage)]);
    await using proxy = distribution.start('etcd2', [...configs[2]!.args, ...args], trustEnv);
    await proxy.waitForStderr('proxy: listening');
    const clientTlsFlags = ['--cert-file', cert, '--key-file', key, '--ca-file', ca.cert];
    const proxyFlags = [...clientTlsFlags, '--no-sync', '--endpoints', configs[2]!.url];

    expect(await distribution.etcdctl([...proxyFlags, 'set', '/a', '1'])).toBe('1');
    expect(
      await distribution.etcdctl([...clientTlsFlags, '--endpoints', configs[0]!.url, 'get', '/a']),
    ).toBe('1');
  });
});

// Run these tests on one distribution only. The test above already covers the Node features that
// they use.
describe.each(distributions.slice(-1))('%s', { concurrent: true }, (_name, distribution) => {
  it('keeps data and users through a restart, a restore from backup and the addition of a member', async () => {
    await using tempDir = await createTempDir();
    const [original, restored, joiner] = await createMemberConfigs(tempDir.path, [
      'one',
      'copy',
      'joiner',
    ]);
    const rootFlags = ['--username', 'root:secret'];
    const firstRun = distribution.start('etcd2', [
      ...original!.args,
      ...initialClusterFlag(original!),
      '--enable-pprof',
    ]);
    await firstRun.waitForStderr('set the initial cluster version');
    const endpointFlags = ['--endpoints', original!.url];
    await distribution.etcdctl([...endpointFlags, 'user', 'add', 'root:secret']);
    await distribution.etcdctl([...endpointFlags, 'auth', 'enable']);
    await distribution.etcdctl([...endpointFlags, ...rootFlags, 'set', '/kept', 'safe']);
    await firstRun.stop();

    await using secondRun = distribution.start('etcd2', original!.args);
    await secondRun.waitForStderr(readyMessage);
    const wrongPasswordResult = await distribution.run('etcdctl', [
      ...endpointFlags,
      '--username',
      'root:wrong',
      'rm',
      '/kept',
    ]);
    const backupFlags = [
      '--data-dir',
      join(tempDir.path, 'one'),
      '--backup-dir',
      join(tempDir.path, 'copy'),
    ];
    await distribution.run('etcd2', ['backup', ...backupFlags]);
    await using restoredMember = distribution.start('etcd2', [
      ...restored!.args,
      '--force-new-cluster',
    ]);
    await restoredMember.waitForStderr(readyMessage);
    await distribution.etcdctl([
      '--endpoints',
      restored!.url,
      ...rootFlags,
      'member',
      'add',
      'joiner',
      joiner!.peerUrl,
    ]);
    await using joinedMember = distribution.start('etcd2', [
      ...joiner!.args,
      '--initial-cluster-state',
      'existing',
      ...initialClusterFlag(restored!, joiner!),
    ]);
    await joinedMember.waitForStderr(readyMessage);

    expect(wrongPasswordResult.code).not.toBe(0);
    expect(
      await distribution.etcdctl([
        '--endpoints',
        joiner!.url,
        ...rootFlags,
        'get',
        '--quorum',
        '/kept',
      ]),
    ).toBe('safe');
  });

  it('starts a member from DNS SRV records, a proxy for that member, and a discovery service that uses the proxy', async () => {
    await using tempDir = await createTempDir();
    const [memberConfig, proxyConfig] = await createMemberConfigs(tempDir.path, ['one', 'proxy']);
    const srvRecord = { name: '127.0.0.1', port: Number(new URL(memberConfig!.peerUrl).port) };
    await using dns = await startDns({ srv: { '_etcd-server._tcp.corral.test': [srvRecord] } });
    const discoveryAddress = `127.0.0.1:${await freePort()}`;

    await using member = distribution.start(
      'etcd2',
      [...memberConfig!.args, '--discovery-srv', 'corral.test'],
      await useDnsServer(dns.server, tempDir.path),
    );
    await member.waitForStderr(readyMessage);
    await using proxyProcess = distribution.start('etcd2', [
      ...proxyConfig!.args,
      ...initialClusterFlag(memberConfig!),
      '--proxy=on',
    ]);
    await proxyProcess.waitForStderr('proxy: listening');
    const args = ['--addr', discoveryAddress, '--etcd', proxyConfig!.url, '--token', 't=1'];
    await using discoveryService = distribution.start('discovery-service', args);
    await discoveryService.waitForStderr('discovery service is ready');
    const response = await fetch(`http://${discoveryAddress}/t/_config/size`);

    expect(await response.json()).toMatchObject({ node: { value: '1' } });
  });
});

/**
 * Returns environment variables that make a Node program query `server` for SRV records, instead of
 * the host's DNS servers.
 */
async function useDnsServer(server: string, dir: string): Promise<Record<string, string>> {
  const file = join(dir, 'dns.cjs');
  const text = `const { Resolver } = require('node:dns/promises');
    const { resolveSrv } = Resolver.prototype;
    Resolver.prototype.resolveSrv = function (name) {
      this.setServers(['${server}']);
      return resolveSrv.call(this, name);
    };`;
  await writeFile(file, text);
  return { NODE_OPTIONS: `--require ${file}` };
}
