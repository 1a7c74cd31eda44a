// Tests fleet, started from a cloud-config. A submitted unit must run on a node with matching
// metadata, and fleetctl must reach it from another node. The failover suite covers lost nodes.
import { allowsUserNamespaces } from '@corral/kit/testing';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { pollNodes } from '../../support/helpers.js';

const makeCloudConfig = (metadata: string): string => `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/60887e46255f4efew37077ccf12b5f06a54a
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://0.0.0.0:2380
    listen-client-urls: http://0.0.0.0:2379,http://0.0.0.0:4001
    advertise-client-urls: http://$private_ipv4:2379
  fleet:
    # A busy machine can keep a node waiting for some seconds.
    agent_ttl: 15s
    metadata: ${metadata}
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
`;
const workerConfig = makeCloudConfig('disk=ssd').replace(
  / {4}initial-adv.*\n.*\n/,
  '    proxy: on\n',
);
const unitFile = `[Service]
ExecStart=/bin/sh -c 'echo here is $(hostname); exec sleep infinity'

[X-Fleet]
MachineMetadata=disk=ssd
`;

describeEachRuntime('fleet on %s nodes', (runtime) => {
  const cloudConfigs = {
    central: { file: 'central.yaml', text: makeCloudConfig('disk=hdd') },
    worker: { file: 'worker.yaml', text: workerConfig },
  };
  const it = test.extend('spec', { runtime, central: 1, workers: 1, cloudConfigs });
  const canRunFleet = runtime === 'docker' || allowsUserNamespaces('fleet on process nodes');

  // The timeout is long because containers are slow on a host that runs other containers too.
  it.runIf(canRunFleet)(
    'schedules a unit by metadata, and shows its status and journal on another node',
    { timeout: 300_000 },
    async ({ cluster }) => {
      const runOnCentral = async (script: string): Promise<string> => {
        const { code, stdout, stderr } = await cluster.exec('n1', script);
        return `${stdout}${stderr}${code === 0 ? '' : `exit ${code}\n`}`;
      };
      const metadata = await pollNodes('fleet to list both machines', async () => {
        const list = await runOnCentral('fleetctl list-machines --no-legend --fields metadata');
        return list.match(/^disk=/gm)?.length === 2 ? list.trim().split('\n') : undefined;
      });
      expect(metadata.sort()).toEqual(['disk=hdd,role=central', 'disk=ssd,role=worker']);

      await runOnCentral(`cat >/tmp/a.service <<'EOF'\n${unitFile}EOF`);
      const startOutput = await runOnCentral('fleetctl start /tmp/a.service');

      const { address, units } = await cluster.resolve('w1', { fresh: true });
      expect(startOutput).toMatch(new RegExp(`^Unit a.service launched on .*/${address}$`, 'm'));
      expect(units).toContainEqual({ name: 'a.service', state: 'active' });
      expect(await runOnCentral('fleetctl status a')).toContain('Active: active (running)');
      expect((await runOnCentral('fleetctl journal a')).match(/here is \w+/g)).toEqual([
        'here is w1',
      ]);
    },
  );
});
