// Tests that `corral stop` keeps etcd's quorum until the units of all nodes have stopped.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker, withNodeImage } from '@corral/cluster/testing';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const runtimes = (await hasDocker()) ? ['process', 'docker'] : ['process'];

const formatUnit = (name: string, ordering: string, stopSetting: string): string => `
    - name: ${name}.service
      command: start
      content: |
        [Unit]
        ${ordering}
        [Service]
        ExecStart=/bin/sleep infinity
        ${stopSetting}`;
const etcdctl = '/usr/bin/env ETCDCTL_API=2 etcdctl';
// `update` fails unless the key exists, so it also checks the order of the two units.
const units = [
  formatUnit('db', '', `ExecStop=${etcdctl} update /stopped/%H in-order`),
  formatUnit('web', 'After=db.service', `ExecStop=${etcdctl} set /stopped/%H web`),
  formatUnit('stuck', '', 'KillSignal=SIGCONT\n        TimeoutStopSec=1'),
];
const config = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/<token>
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
      drop-ins:
        - name: 50-record.conf
          content: |
            [Service]
            ExecStopPost=${etcdctl} set /fleet-stopped/%H yes${units.join('')}
`;

it.for(runtimes)(
  withNodeImage('lets the units of every member write while they stop (%s)'),
  { timeout: 180_000 },
  async (runtime) => {
    const home = createTempHome(onTestFinished);
    const corral = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await runInProcess(line.split(' '), { home });
      expect(code, stderr).toBe(0);
      return `${stdout}${stderr}`;
    };
    onTestFinished(async () => {
      await corral('down --all');
    });
    writeFileSync(join(home, 'node.yaml'), config);
    await corral(`up --runtime ${runtime} --workers 0 --cloud-config central=${home}/node.yaml`);
    await corral('fault pause follower');

    const output = await corral('stop');

    await corral('start');
    for (const node of ['n1', 'n2', 'n3']) {
      expect(await corral(`exec n1 -- ${etcdctl} get /stopped/${node}`)).toBe('in-order\n');
      expect(await corral(`exec n1 -- ${etcdctl} get /fleet-stopped/${node}`)).toBe('yes\n');
    }
    expect(output.match(/\S+ on n\d(?= did not stop)/g)?.sort()).toEqual(
      ['n1', 'n2', 'n3'].map((node) => `stuck.service on ${node}`),
    );
  },
);
