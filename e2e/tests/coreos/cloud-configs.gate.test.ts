// Tests that Corral boots the cloud-configs that users really have, without modifying them. They
// may be incomplete, written for etcd 0.4, copied from another cluster, or edited after the first
// boot.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, readCloudConfig } from '@corral/cluster';
import type { CloudConfigFile } from '@corral/cluster';
import { test, testHome } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { canBoot, describeEachRuntime } from '../../support/each-runtime.js';
import { createClient, expectReplicated } from '../../support/helpers.js';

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
  await using client = await createClient(cluster);
  await client.keys.set('/a', 'b');
  await expectReplicated(cluster, '/a', 'b');
}

describe.runIf(canBoot('process'))('a three-node cluster', () => {
  const testWithConfig = (...lines: readonly string[]) =>
    test
      .extend('central', () => writeCloudConfig(...lines))
      .extend('spec', ({ central }): TestSpec => ({
        runtime: 'process',
        failover: 'quick',
        cloudConfigs: { central },
      }));

  for (const [state, line] of [
    ['is commented out', '    #discovery: https://discovery.etcd.io/<token>'],
    ['was never filled in', '    discovery: https://discovery.etcd.io/<token>'],
  ] as const) {
    testWithConfig(
      '  etcd2:',
      line,
      ...urlSettings,
    )(`boots when the discovery URL in its cloud-config ${state}`, async ({ cluster, central }) => {
      await expectWritable(cluster);
      expect(readFileSync(central.path ?? '', 'utf8')).toBe(central.text);
    });
  }

  testWithConfig(
    '  units:',
    '    - name: etcd2.service',
    '      command: start',
  )('boots when the cloud-config has no etcd2 section', async ({ cluster }) => {
    await expectWritable(cluster);
  });
});

describeEachRuntime('cloud-configs on the %s runtime', (runtime) => {
  const oldConfigTest = test.extend('spec', (): TestSpec => {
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
    return {
      runtime,
      central: 1,
      workers: 1,
      failover: 'quick',
      cloudConfigs: { central, worker },
    };
  });

  oldConfigTest(
    'boots an etcd 0.4 config together with a worker config from another cluster',
    async ({ cluster }) => {
      const [node] = (await cluster.status()).nodes;
      expect(node?.peerUrls[0]).toMatch(/:7001$/);
      const unitStates = new Map(node?.units.map(({ name, state }) => [name, state]));
      expect([unitStates.get('etcd2.service'), unitStates.get('announce.service')]).toEqual([
        'active',
        'active',
      ]);
      await expectReplicated(cluster, '/announced', 'yes');
      await using workerClient = await createClient(cluster, ['w1']);
      await workerClient.keys.set('/through', 'w1');
      await expectReplicated(cluster, '/through', 'w1');
    },
  );

  const singleNodeSpec = { runtime, central: 1, workers: 0, failover: 'quick' } as const;
  const editTest = test
    .extend('central', () => writeCloudConfig('  etcd2:', ...urlSettings))
    .extend('spec', ({ central }): TestSpec => ({ ...singleNodeSpec, cloudConfigs: { central } }));

  editTest(
    'refuses to restart or start if an edit is invalid, and takes another file after a stop',
    async ({ cluster, central }) => {
      const path = central.path ?? '';
      await expectWritable(cluster);

      writeFileSync(path, `${central.text}write_files: [\n`);
      await expect(cluster.act('n1', 'restart')).rejects.toThrow(/a\.yaml:\d+:\d+ /);
      await expectReplicated(cluster, '/a', 'b');

      const otherConfig = writeCloudConfig(
        '  etcd2:',
        '    heartbeat-interval: 50',
        ...urlSettings,
      );
      const spec = {
        ...singleNodeSpec,
        name: cluster.name,
        ignoreUnknown: false,
        cloudConfigs: { central: otherConfig },
      };
      const mismatchError = await cluster.checkSame(spec).catch((error: unknown) => error);
      await cluster.stop();
      const { was: previousState } = await Cluster.ensure({ home: testHome, spec });

      expect(mismatchError).toMatchObject({
        code: 'E_CLUSTER_EXISTS',
        remedies: expect.arrayContaining([
          expect.stringMatching(/^corral stop .* && corral up .* --cloud-config central=/),
        ]) as unknown,
      });
      expect(previousState).toBe('stopped');
      expect(cluster.plan.nodes[0]?.cloudConfig.text).toBe(otherConfig.text);
      await expectReplicated(cluster, '/a', 'b');
    },
  );
});
