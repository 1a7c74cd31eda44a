// Smoke tests that start etcd2, its proxy mode and the discovery service in every supported way, in
// their distributed forms. They check only that the programs start and serve requests. Other tests
// cover behavior.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort, createTestAuthority, hasOpenssl, startDns } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { cluster, planMembers } from './support/plan.js';
import { allShipped, temporaryFolder } from './support/shipped.js';

const serves = 'ready to serve client requests';

const programs = allShipped('etcd2', 'etcdctl', 'discovery-service');
describe.each(programs)('%s', { concurrent: true }, (_name, shipped) => {
  it.runIf(hasOpenssl)(
    'forms a TLS cluster through HTTPS discovery, where the extra node becomes a proxy',
    async () => {
      await using folder = await temporaryFolder();
      const ca = createTestAuthority(folder.path);
      const { cert, key } = ca.issue('node');
      const side = (prefix: string): string[] => [
        `--${prefix}cert-file`,
        cert,
        `--${prefix}key-file`,
        key,
        `--${prefix}trusted-ca-file`,
        ca.cert,
        `--${prefix}client-cert-auth`,
      ];
      const address = `127.0.0.1:${await freePort()}`;
      const plans = await planMembers(folder.path, ['a', 'b', 'late'], 'https');
      const words = ['--discovery', `https://${address}/t`, ...side(''), ...side('peer-')];
      const trusts = { SSL_CERT_FILE: ca.cert };

      await using service = shipped.start('discovery-service', [
        '--addr',
        address,
        '--data-dir',
        join(folder.path, 'tokens'),
        '--token',
        't=2',
        '--cert-file',
        cert,
        '--key-file',
        key,
      ]);
      await service.says('discovery service is ready');
      await using a = shipped.start('etcd2', [...plans[0]!.words, ...words], trusts);
      await using b = shipped.start('etcd2', [...plans[1]!.words, ...words], trusts);
      await Promise.all([a.says(serves), b.says(serves)]);
      await using late = shipped.start('etcd2', [...plans[2]!.words, ...words], trusts);
      await late.says('proxy: listening');
      const files = ['--cert-file', cert, '--key-file', key, '--ca-file', ca.cert];
      const through = [...files, '--no-sync', '--endpoints', plans[2]!.url];

      expect(await shipped.etcdctl([...through, 'set', '/a', '1'])).toBe('1');
      expect(await shipped.etcdctl([...files, '--endpoints', plans[0]!.url, 'get', '/a'])).toBe(
        '1',
      );
    },
  );
});

// These tests use no Node features beyond those of the test above, so one distribution is enough.
describe.each(programs.slice(-1))('%s', { concurrent: true }, (_name, shipped) => {
  it('keeps data and users across a restart, and grows a cluster restored from a backup', async () => {
    await using folder = await temporaryFolder();
    const [one, copy, joiner] = await planMembers(folder.path, ['one', 'copy', 'joiner']);
    const root = ['--username', 'root:secret'];
    const first = shipped.start('etcd2', [...one!.words, ...cluster(one!), '--enable-pprof']);
    await first.says('set the initial cluster version');
    const at = ['--endpoints', one!.url];
    await shipped.etcdctl([...at, 'user', 'add', 'root:secret']);
    await shipped.etcdctl([...at, 'auth', 'enable']);
    await shipped.etcdctl([...at, ...root, 'set', '/kept', 'safe']);
    await first.stop();

    await using again = shipped.start('etcd2', one!.words);
    await again.says(serves);
    const refused = await shipped.run('etcdctl', [
      ...at,
      '--username',
      'root:wrong',
      'rm',
      '/kept',
    ]);
    const dirs = [
      '--data-dir',
      join(folder.path, 'one'),
      '--backup-dir',
      join(folder.path, 'copy'),
    ];
    await shipped.run('etcd2', ['backup', ...dirs]);
    await using forced = shipped.start('etcd2', [...copy!.words, '--force-new-cluster']);
    await forced.says(serves);
    await shipped.etcdctl([
      '--endpoints',
      copy!.url,
      ...root,
      'member',
      'add',
      'joiner',
      joiner!.peerUrl,
    ]);
    await using joined = shipped.start('etcd2', [
      ...joiner!.words,
      '--initial-cluster-state',
      'existing',
      ...cluster(copy!, joiner!),
    ]);
    await joined.says(serves);

    expect(refused.code).not.toBe(0);
    expect(
      await shipped.etcdctl(['--endpoints', joiner!.url, ...root, 'get', '--quorum', '/kept']),
    ).toBe('safe');
  });

  it('bootstraps from DNS SRV records and serves a proxy and a discovery service', async () => {
    await using folder = await temporaryFolder();
    const [one, proxy] = await planMembers(folder.path, ['one', 'proxy']);
    const here = { name: '127.0.0.1', port: Number(new URL(one!.peerUrl).port) };
    await using dns = await startDns({ srv: { '_etcd-server._tcp.corral.test': [here] } });
    const service = `127.0.0.1:${await freePort()}`;

    await using member = shipped.start(
      'etcd2',
      [...one!.words, '--discovery-srv', 'corral.test'],
      await askingOnly(dns.server, folder.path),
    );
    await member.says(serves);
    await using forwards = shipped.start('etcd2', [
      ...proxy!.words,
      ...cluster(one!),
      '--proxy=on',
    ]);
    await forwards.says('proxy: listening');
    const words = ['--addr', service, '--etcd', proxy!.url, '--token', 't=1'];
    await using tokens = shipped.start('discovery-service', words);
    await tokens.says('discovery service is ready');
    const answer = await fetch(`http://${service}/t/_config/size`);

    expect(await answer.json()).toMatchObject({ node: { value: '1' } });
  });
});

/**
 * Returns environment variables that make a Node program query `server` for SRV records, instead of
 * the host's DNS servers.
 */
async function askingOnly(server: string, folder: string): Promise<Record<string, string>> {
  const file = join(folder, 'dns.cjs');
  const text = `const { Resolver } = require('node:dns/promises');
    const { resolveSrv } = Resolver.prototype;
    Resolver.prototype.resolveSrv = function (name) {
      this.setServers(['${server}']);
      return resolveSrv.call(this, name);
    };`;
  await writeFile(file, text);
  return { NODE_OPTIONS: `--require ${file}` };
}
