// Tests fleet, started from a cloud-config. A submitted unit must run on a node with matching
// metadata, survive an etcd leader change, and move when its node is lost.
import { readFileSync, readdirSync } from 'node:fs';
import { allowsUserNamespaces } from '@corral/kit/internal/testing';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { execOnNode, pollNodes } from '../../support/helpers.js';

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
/** The duration contains this process's pid, so that the command line is unique on the host. */
const sleepCommand = `sleep 1000.${process.pid}`;
const unitFile = `[Service]
ExecStart=/bin/sh -c 'echo here is $(hostname); exec ${sleepCommand}'

[X-Fleet]
MachineMetadata=disk=ssd
`;

describeEachRuntime('fleet on %s nodes', (runtime) => {
  const cloudConfigs = {
    central: { file: 'central.yaml', text: makeCloudConfig('disk=hdd') },
    worker: { file: 'worker.yaml', text: workerConfig },
  };
  // On Docker, use one member and skip the leader change, because containers boot slowly. The
  // process runtime already covers the leader change.
  const central = runtime === 'docker' ? 1 : 3;
  const it = test.extend('spec', { runtime, central, workers: 2, failover: 'quick', cloudConfigs });
  const canRunFleet = runtime === 'docker' || allowsUserNamespaces('fleet on process nodes');

  // The timeout is long because containers are slow on a host that runs other containers too.
  it.runIf(canRunFleet)(
    'schedules a unit by metadata and moves it when its node is killed',
    { timeout: 300_000 },
    async ({ cluster }) => {
      const { nodes, leader } = await cluster.status();
      const clientNode =
        central === 1 ? 'n1' : (['n1', 'n2'].find((name) => name !== leader) ?? '');
      const fleetctl = async (args: string): Promise<string> => {
        const { code, stdout, stderr } = await execOnNode(cluster, clientNode, [
          'sh',
          '-c',
          `fleetctl ${args}`,
        ]);
        return `${stdout}${stderr}${code === 0 ? '' : `exit ${code}\n`}`;
      };
      const waitFor = (description: string, condition: () => Promise<boolean>): Promise<true> =>
        pollNodes(description, async () => (await condition()) || undefined);
      const addressOf = (name: string): string =>
        nodes.find((node) => node.name === name)?.address ?? '-';
      await waitFor('fleet to list all machines', async () => {
        return (await fleetctl('list-machines --no-legend')).split('\n').length === central + 3;
      });

      const metadata = await fleetctl('list-machines --no-legend --fields metadata');
      expect(new Set(metadata.trim().split('\n'))).toEqual(
        new Set(['disk=hdd,role=central', 'disk=ssd,role=worker']),
      );

      await execOnNode(cluster, clientNode, [
        'sh',
        '-c',
        `cat >/tmp/a.service <<'EOF'\n${unitFile}EOF`,
      ]);
      const startOutput = await fleetctl('start /tmp/a.service');
      expect(startOutput).toMatch(/^Unit a.service launched on /m);
      const firstWorker = ['w1', 'w2'].find((name) => startOutput.includes(addressOf(name))) ?? '';
      const secondWorker = firstWorker === 'w1' ? 'w2' : 'w1';
      const status = await fleetctl('status a');
      expect(status).toContain('Active: active (running)');
      expect((await fleetctl('journal a')).match(/here is \w+/g)).toEqual([
        `here is ${firstWorker}`,
      ]);

      if (central > 1) {
        await cluster.kill(leader ?? '');
        await cluster.waitFor.leader({ not: leader ?? '' });
        await waitFor('fleet to respond under the new leader', async () => {
          return (await fleetctl('status a')).includes('Active: active');
        });
        expect(parseMainPid(await fleetctl('status a'))).toBe(parseMainPid(status));
      }

      await cluster.kill(firstWorker);
      await waitFor(`a.service on ${secondWorker}`, async () => {
        const units = await fleetctl('list-units --no-legend --fields unit,machine,active');
        return units.includes(`${addressOf(secondWorker)}\tactive`);
      });
      if (runtime === 'process') expect(countHostProcesses(sleepCommand)).toBe(1);

      await cluster.heal();
      const statusOnFirstWorker = await execOnNode(cluster, firstWorker, [
        'systemctl',
        'status',
        'a.service',
      ]);
      expect(statusOnFirstWorker.stderr).toContain('Unit a.service could not be found');
    },
  );
});

function parseMainPid(status: string): string | undefined {
  return /Main PID: (\d+)/.exec(status)?.[1];
}

function countHostProcesses(commandLine: string): number {
  const pids = readdirSync('/proc').filter((name) => {
    try {
      return (
        readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim() === commandLine
      );
    } catch {
      return false;
    }
  });
  return pids.length;
}
