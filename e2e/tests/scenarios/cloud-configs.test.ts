// Tests that real-world cloud-configs boot without being rewritten. They may be incomplete, written
// for etcd 0.4, copied from another cluster, or edited after the first boot.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, readCloudConfig } from '@corral/cluster';
import type { CloudConfigFile } from '@corral/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { World, runtimes } from '../../support/world.js';

const urls = [
  '    advertise-client-urls: http://$private_ipv4:2379',
  '    initial-advertise-peer-urls: http://$private_ipv4:2380',
  '    listen-client-urls: http://0.0.0.0:2379',
  '    listen-peer-urls: http://$private_ipv4:2380',
];

/** Writes a cloud-config with the given lines under `coreos:` to a temporary file, and reads it back. */
function saved(...lines: readonly string[]): CloudConfigFile {
  const folder = mkdtempSync(join(tmpdir(), 'corral-cloud-config-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'a.yaml');
  writeFileSync(path, ['#cloud-config', 'coreos:', ...lines, ''].join('\n'));
  return readCloudConfig(path);
}

async function takesWrites(world: World): Promise<void> {
  const client = await world.client();
  await client.keys.set('/a', 'b');
  await world.everywhere('/a', 'b');
}

describe('a three-node cluster', () => {
  it.each([
    ['is commented out', '    #discovery: https://discovery.etcd.io/<token>'],
    ['was never filled in', '    discovery: https://discovery.etcd.io/<token>'],
  ])('boots when the discovery URL %s', async (_, line) => {
    const central = saved('  etcd2:', line, ...urls);

    await using world = await World.boot({ workers: 0, cloudConfigs: { central } });

    await takesWrites(world);
    expect(readFileSync(central.path ?? '', 'utf8')).toBe(central.text);
  });

  it('boots when the cloud-config has no etcd2 section', async () => {
    const central = saved('  units:', '    - name: etcd2.service', '      command: start');

    await using world = await World.boot({ workers: 0, cloudConfigs: { central } });

    await takesWrites(world);
  });
});

describe.each(runtimes)('cloud-configs on the %s runtime', (runtime) => {
  it("boots an etcd 0.4 config, and a worker config that lists another cluster's members", async () => {
    const central = saved(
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
    const worker = saved(
      '  etcd2:',
      '    proxy: on',
      '    initial-cluster: 6d8d9d92=http://127.9.9.9:2380',
      '    listen-client-urls: http://0.0.0.0:2379',
    );
    const wanted = { runtime, central: 1, workers: 1, cloudConfigs: { central, worker } };

    await using world = await World.boot(wanted);

    const [node] = (await world.cluster.status()).nodes;
    expect(node?.peerUrls[0]).toMatch(/:7001$/);
    const units = new Map(node?.units.map(({ name, state }) => [name, state]));
    expect([units.get('etcd2.service'), units.get('announce.service')]).toEqual([
      'active',
      'active',
    ]);
    await world.everywhere('/announced', 'yes');
    await (await world.client(['w1'])).keys.set('/through', 'w1');
    await world.everywhere('/through', 'w1');
  });

  it('applies an edited config on restart, ignores an invalid one and keeps the data', async () => {
    const central = saved('  etcd2:', ...urls);
    const path = central.path ?? '';
    const wanted = { runtime, central: 1, workers: 0, cloudConfigs: { central } };
    await using world = await World.boot(wanted);
    await takesWrites(world);
    const { home, cluster, spec } = world;
    const more = 'write_files: [{path: /etc/added, content: now}]\n';

    writeFileSync(path, `${central.text}${more}`);
    await cluster.act('n1', 'restart');
    const added = await world.run('n1', ['cat', 'etc/added']);
    writeFileSync(path, `${central.text}write_files: [\n`);
    const { nodes } = await cluster.act('n1', 'restart');

    expect(added.stdout.trim()).toBe('now');
    expect(nodes[0]?.warnings?.join()).toMatch(
      /a\.yaml:\d+:\d+ .*n1 keeps its previous cloud-config/,
    );
    await world.everywhere('/a', 'b');

    const other = saved('  etcd2:', '    heartbeat-interval: 50', ...urls);
    const asked = { home, spec: { ...spec, cloudConfigs: { central: other } } };
    const refused = await cluster.checkSame(asked.spec).catch((error: unknown) => error);
    await cluster.stop();
    const { was } = await Cluster.ensure(asked);

    expect(refused).toMatchObject({
      code: 'E_CLUSTER_EXISTS',
      remedies: expect.arrayContaining([
        expect.stringMatching(/^corral stop .* && corral up .* --cloud-config central=/),
      ]) as unknown,
    });
    expect(was).toBe('stopped');
    expect(cluster.plan.nodes[0]?.cloudConfig.text).toBe(other.text);
    await world.everywhere('/a', 'b');
  });
});
