// Tests that Corral boots the cloud-configs that users really have, without modifying them. They
// may be incomplete, written for etcd 0.4, copied from another cluster, or edited after the first
// boot.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, readCloudConfig } from '@corral/cluster';
import type { CloudConfigFile } from '@corral/cluster';
import { describe, expect, onTestFinished } from 'vitest';
import { it, runtimes } from '../../support/fixtures.js';
import { createClient, execOnNode, expectReplicated } from '../../support/helpers.js';

const urlSettings = [
  '    advertise-client-urls: http://$private_ipv4:2379',
  '    initial-advertise-peer-urls: http://$private_ipv4:2380',
  '    listen-client-urls: http://0.0.0.0:2379',
  '    listen-peer-urls: http://$private_ipv4:2380',
];

/** Writes a temporary cloud-config file with `lines` under `coreos:`. */
function writeCloudConfig(...lines: readonly string[]): CloudConfigFile {
  const dir = mkdtempSync(join(tmpdir(), 'corral-cloud-config-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const path = join(dir, 'a.yaml');
  writeFileSync(path, ['#cloud-config', 'coreos:', ...lines, ''].join('\n'));
  return readCloudConfig(path);
}

async function expectWritable(cluster: Cluster): Promise<void> {
  const client = await createClient(cluster);
  await client.keys.set('/a', 'b');
  await expectReplicated(cluster, '/a', 'b');
}

describe('a three-node cluster', () => {
  it.for([
    ['is commented out', '    #discovery: https://discovery.etcd.io/<token>'],
    ['was never filled in', '    discovery: https://discovery.etcd.io/<token>'],
  ] as const)(
    'boots when the discovery URL in its cloud-config %s',
    async ([, line], { bootCluster }) => {
      const central = writeCloudConfig('  etcd2:', line, ...urlSettings);

      const cluster = await bootCluster({ workers: 0, cloudConfigs: { central } });

      await expectWritable(cluster);
      expect(readFileSync(central.path ?? '', 'utf8')).toBe(central.text);
    },
  );

  it('boots when the cloud-config has no etcd2 section', async ({ bootCluster }) => {
    const central = writeCloudConfig(
      '  units:',
      '    - name: etcd2.service',
      '      command: start',
    );

    const cluster = await bootCluster({ workers: 0, cloudConfigs: { central } });

    await expectWritable(cluster);
  });
});

describe.each(runtimes)('cloud-configs on the %s runtime', (runtime) => {
  it('boots an etcd 0.4 config together with a worker config from another cluster', async ({
    bootCluster,
  }) => {
    const central = writeCloudConfig(
      '  etcd:',
      '    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef',
      '    addr: $private_ipv4:4001',
      '    peer-addr: $private_ipv4:7001',
      '  units:',
      '    - name: etcd.service',
      '      command: start',
      '    - name: announce.service',
      '      command: start',
      '      content: |',
      '        [Unit]',
      '        Requires=etcd.service',
      '        After=etcd.service',
      '        [Service]',
      '        Type=oneshot',
      '        RemainAfterExit=yes',
      '        ExecStart=/usr/bin/etcdctl set /announced yes',
    );
    const worker = writeCloudConfig(
      '  etcd2:',
      '    proxy: on',
      '    initial-cluster: 6d8d9d92=http://127.9.9.9:2380',
      '    listen-client-urls: http://0.0.0.0:2379',
    );
    const options = { runtime, central: 1, workers: 1, cloudConfigs: { central, worker } };

    const cluster = await bootCluster(options);

    const [node] = (await cluster.status()).nodes;
    expect(node?.peerUrls[0]).toMatch(/:7001$/);
    const unitStates = new Map(node?.units.map(({ name, state }) => [name, state]));
    expect([unitStates.get('etcd2.service'), unitStates.get('announce.service')]).toEqual([
      'active',
      'active',
    ]);
    await expectReplicated(cluster, '/announced', 'yes');
    await (await createClient(cluster, ['w1'])).keys.set('/through', 'w1');
    await expectReplicated(cluster, '/through', 'w1');
  });

  it('applies an edited config on restart, unless it is invalid', async ({ bootCluster }) => {
    const central = writeCloudConfig('  etcd2:', ...urlSettings);
    const path = central.path ?? '';
    const options = { runtime, central: 1, workers: 0, cloudConfigs: { central } };
    const cluster = await bootCluster(options);
    await expectWritable(cluster);
    const { home, spec } = cluster;
    const addedConfig = 'write_files: [{path: /etc/added, content: now}]\n';

    writeFileSync(path, `${central.text}${addedConfig}`);
    await cluster.act('n1', 'restart');
    const addedFile = await execOnNode(cluster, 'n1', ['cat', 'etc/added']);
    writeFileSync(path, `${central.text}write_files: [\n`);
    const { nodes } = await cluster.act('n1', 'restart');

    expect(addedFile.stdout.trim()).toBe('now');
    expect(nodes[0]?.warnings?.join()).toMatch(
      /a\.yaml:\d+:\d+ .*n1 keeps its previous cloud-config/,
    );
    await expectReplicated(cluster, '/a', 'b');

    const otherConfig = writeCloudConfig('  etcd2:', '    heartbeat-interval: 50', ...urlSettings);
    const ensureOptions = { home, spec: { ...spec, cloudConfigs: { central: otherConfig } } };
    const mismatchError = await cluster
      .checkSame(ensureOptions.spec)
      .catch((error: unknown) => error);
    await cluster.stop();
    const { was: previousState } = await Cluster.ensure(ensureOptions);

    expect(mismatchError).toMatchObject({
      code: 'E_CLUSTER_EXISTS',
      remedies: expect.arrayContaining([
        expect.stringMatching(/^corral stop .* && corral up .* --cloud-config central=/),
      ]) as unknown,
    });
    expect(previousState).toBe('stopped');
    expect(cluster.plan.nodes[0]?.cloudConfig.text).toBe(otherConfig.text);
    await expectReplicated(cluster, '/a', 'b');
  });
});
