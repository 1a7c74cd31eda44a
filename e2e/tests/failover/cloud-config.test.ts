// A machine ends in the state that its cloud-config describes, however its boots are interrupted or
// ordered. The stories judge by the files, users and processes on the machine.
import { readCloudConfig } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { expect, failoverTest } from 'corral/vitest';
import type { Cluster, TestSpec } from 'corral/vitest';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from 'vitest';
import { createClient, pollNodes, readMemberLog } from '../../support/helpers.js';
import {
  describeState,
  expectState,
  machine,
  readStarts,
  renderCloudConfig,
  sshKey,
} from './support/cloud-config.js';
import {
  firstBootTest,
  gateUnit,
  openGate,
  waitAtGate,
  waitForFile,
} from './support/first-boot.js';
import { canRunUnits, runScript, unitRuntime } from './support/machines.js';
import { expectValue } from './support/assertions.js';

const canRun = canRunUnits('cloud-configs across reboots');
const baseSpec = { runtime: unitRuntime, store: 'corral' } as const;

describe.runIf(canRun).concurrent('a machine', () => {
  useNodeImage(unitRuntime);

  const test = failoverTest
    .extend('path', ({ task }, { onCleanup }) => {
      const dir = mkdtempSync(join(tmpdir(), `corral-cloud-config-${task.id}-`));
      onCleanup(() => rmSync(dir, { recursive: true }));
      const path = join(dir, 'machine.yaml');
      writeFileSync(path, renderCloudConfig('original'));
      return path;
    })
    .extend('spec', ({ path }): TestSpec => ({
      ...baseSpec,
      central: 1,
      cloudConfigs: { central: readCloudConfig(path) },
    }));

  test('is as its file describes after a reboot, and after a power loss that damaged it', async ({
    cluster,
    client,
  }) => {
    const { facts, starts } = describeState('original', cluster);
    await expectState(cluster, { facts, starts }, 'after the first boot');
    await client.via(machine).put('color', 'red');

    await cluster.act(machine, 'reboot');
    await expectState(cluster, { facts, starts }, 'after the reboot');
    await waitForFile(cluster, machine, '/run/backup-ran');

    // A power loss drops only etcd's unsynced writes, so the story damages the other files. It also adds
    // an operator's changes, which must stay.
    await runScript(
      cluster,
      machine,
      `set -e
      cd /etc/app
      printf xxx >color; : >addresses; rm version-1; chmod 666 mode; chown 0:0 secret
      ln -sf color owner
      rm archive; mkdir archive
      cd /etc/systemd/system
      : >web.service; rm -r web.service.d canary.service multi-user.target.wants/backup.service
      cp stable.service canary.service
      mkdir /run/systemd/system/web.service.d
      printf '[Service]\\nEnvironment=COLOR=stale' >/run/systemd/system/web.service.d/99-stale.conf
      echo other | tee /etc/hostname /etc/hosts /etc/oem-release /home/alice/.ssh/authorized_keys
      sed -i 's/^alice:[^:]*/alice:!/' /etc/shadow
      sed -i 's/=.*/=stale/' /etc/environment
      echo EDITOR=vi >>/etc/environment
      sed -i 's/^GROUP=.*/GROUP=stale/' /etc/coreos/update.conf
      echo MACHINE_ALIAS=mine >>/etc/coreos/update.conf
      echo '${sshKey('operator')}' >/home/core/.ssh/authorized_keys.d/operator`,
    );
    await cluster.powerLoss(machine);
    const { nodes } = await cluster.heal();

    // The directory in place of a file is reported, and holds up nothing else.
    expect(
      nodes[0]?.warnings,
      `${machine} did not report exactly the file that it cannot write`,
    ).toEqual([expect.stringContaining('/etc/app/archive')]);
    await expectState(
      cluster,
      {
        starts,
        facts: {
          ...facts,
          files: facts.files.replace(/^\/etc\/app\/archive .*\n/m, ''),
          // Corral replaces the file of a container at each start.
          environment: `${facts.environment}${unitRuntime === 'docker' ? '' : '\nEDITOR=vi'}`,
          update: `${facts.update}\nMACHINE_ALIAS=mine`,
          coreKeys: `${facts.coreKeys}\n${sshKey('operator')}`,
        },
      },
      'after the power loss',
    );
    await expectValue(client, machine, 'color', 'red');
  });

  test('applies a changed file at its next start, and keeps its data', async ({
    cluster,
    client,
    path,
  }) => {
    const { facts, starts } = describeState('edited', cluster);
    const edited = renderCloudConfig('edited');
    await client.via(machine).put('color', 'red');

    writeFileSync(path, edited.replace('reboot-strategy: reboot', 'reboot-strategy: off'));
    await cluster.act(machine, 'restart');
    await expectState(
      cluster,
      {
        starts: starts.filter(([unit]) => unit !== 'locksmithd'),
        facts: {
          ...facts,
          update: facts.update.replace('=reboot', '=off'),
          services: 'active active inactive active',
        },
      },
      'after an edit that turns reboots off',
    );

    await cluster.kill(machine);
    writeFileSync(path, edited);
    await cluster.act(machine, 'start');
    await expectState(cluster, { facts, starts }, 'after an edit that turns reboots on again');
    await expectValue(client, machine, 'color', 'red');
  });

  firstBootTest(
    'that is killed halfway through its file completes it at the next boot',
    async ({ startBoot }) => {
      const central = { file: 'machine.yaml', text: renderCloudConfig('original', gateUnit) };
      const { cluster, booted } = await startBoot({
        central: 1,
        workers: 0,
        cloudConfigs: { central },
      });
      const state = describeState('original', cluster);
      await waitAtGate(cluster, machine);
      expect(
        await readStarts(cluster),
        `${machine} did not start its units in the order of its file`,
      ).toEqual(state.starts.slice(0, 1));

      // The failed boot ends the cluster's daemon, possibly before it has responded to the kill.
      const [, boot] = await Promise.allSettled([cluster.kill(machine), booted]);
      expect(boot.status, `the boot succeeded although ${machine} was killed`).toBe('rejected');
      await Promise.all([cluster.start(), openGate(cluster, machine)]);

      await expectState(cluster, state, 'after an interrupted first boot');
    },
  );
});

describe.runIf(canRun).concurrent('a cluster', () => {
  useNodeImage(unitRuntime);

  firstBootTest(
    'forms although its worker boots first, and discovery is down before and during the wait',
    async ({ startBoot }) => {
      const cloudConfigs = renderClusterConfigs(gateUnit);
      const { cluster, booted } = await startBoot({ central: 3, workers: 1, cloudConfigs });
      const bootUntil = async (node: string, message: string): Promise<void> => {
        await openGate(cluster, node);
        await waitForLog(cluster, node, message);
      };

      await cluster.inject({ kind: 'discovery' });
      await bootUntil('w1', 'retrying');
      await cluster.heal();
      await waitForLog(cluster, 'w1', 'waiting for 3 more');
      await bootUntil('n3', 'waiting for 2 more');

      await cluster.inject({ kind: 'discovery' });
      await bootUntil('n2', 'retrying');
      await cluster.heal();
      await openGate(cluster, 'n1');
      await booted;

      await waitForFile(cluster, 'w1', '/run/announced');
      await using client = await createClient(cluster, ['w1']);
      const members = await client.members.list();
      const central = cluster.plan.nodes.filter(({ role }) => role === 'central');
      expect(
        members.map(({ name }) => name).sort(),
        'the members that w1 lists are not n1, n2 and n3',
      ).toEqual(central.map(({ machineId }) => machineId).sort());
      for (const { name } of cluster.plan.nodes)
        expect(
          await readMemberLog(cluster, name),
          `etcd on ${name} exited while it waited for discovery`,
        ).not.toContain('Main process exited');
    },
  );

  failoverTest.extend('spec', { ...baseSpec, workers: 1, cloudConfigs: renderClusterConfigs() })(
    'returns without discovery if its worker boots first, and its first member last',
    async ({ cluster, client, seed }) => {
      await client.via('w1').put('color', 'red');
      await cluster.inject({ kind: 'discovery' });
      await cluster.powerLoss('all', { seed });

      await cluster.heal({ node: 'w1' });
      await waitForFile(cluster, 'w1', '/run/announcement-failed');
      await cluster.heal({ node: 'n3' });
      await cluster.heal({ node: 'n2' });

      await waitForFile(cluster, 'w1', '/run/announced');
      await expectValue(client, 'w1', 'color', 'red');
      await cluster.heal({ node: 'n1' });
      await expectValue(client, 'n1', 'color', 'red');
    },
  );
});

/** The worker has a unit that retries until it has written to etcd. `firstUnit` starts before etcd. */
function renderClusterConfigs(firstUnit = ''): NonNullable<TestSpec['cloudConfigs']> {
  const render = (settings: string, lastUnit = ''): string => `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/any-order
    listen-client-urls: http://$private_ipv4:2379${settings}
  units:${firstUnit}
    - name: etcd2.service
      command: start${lastUnit}
`;
  const memberSettings = `
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380`;
  const proxySettings = `
    proxy: on
    proxy-failure-wait: 500`;
  const announcement = `
    - name: announce.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sh -c 'until etcdctl --no-sync set /machines/%H up; do : >/run/announcement-failed; sleep 0.5; done; : >/run/announced'`;
  return {
    central: { file: 'central.yaml', text: render(memberSettings) },
    worker: { file: 'worker.yaml', text: render(proxySettings, announcement) },
  };
}

async function waitForLog(cluster: Cluster, node: string, message: string): Promise<void> {
  await pollNodes(`etcd on ${node} to log "${message}"`, async () =>
    (await readMemberLog(cluster, node)).includes(message) ? true : undefined,
  );
}
