// Tests that the programs on a node stay away from an etcd outside the cluster. Everything runs in a
// network namespace of its own, with fake servers, so that a regression cannot reach a real etcd.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';

const setup = 'ip link set lo up && ip address add 192.0.2.10/32 dev lo && exec "$@"';
const isolate = ['-rn', 'sh', '-c', setup, '-'];
const canIsolate = spawnSync('unshare', [...isolate, 'nsenter', '--version']).status === 0;
if (!canIsolate) {
  reportNotTested('outside etcd addresses are not tested here: they need a network namespace');
}

/** Fakes of a remote etcd and of the host's own. Prints a line when they listen, and one for each connection. */
const fakeServers = `
const listen = (host) => new Promise((resolve) =>
  require('net').createServer((socket) => { console.log(host); socket.destroy(); }).listen(2379, host, resolve));
Promise.all(['192.0.2.10', '127.0.0.1'].map(listen)).then(() => console.log('listening'));
process.stdin.on('end', process.exit).resume();`;

const config = `#cloud-config
write_files:
  - path: /etc/coreos/update.conf
    content: |
      REBOOT_STRATEGY=etcd-lock
      LOCKSMITHD_ENDPOINT=http://192.0.2.10:2379
  - path: /opt/tools.sh
    content: |
      set -e
      url=http://$(echo 192.0.2.10):2379
      ETCDCTL_API=3 etcdctl --endpoints $url --cacert /missing.pem put a b
      fleetctl --endpoint https\${url#http} --ca-file /missing.pem list-machines
      locksmithctl --endpoint $url status
      etcdctl --endpoints http://n1:2379 ls
      etcdctl --endpoints http://127.0.0.1:2379 ls || true
      etcd2 --proxy on --initial-cluster a=$url --listen-client-urls http://localhost:3379 2>&1 | grep 'outside this'
      etcdctl --endpoints $url set /tools done
coreos:
  fleet:
    etcd_servers: https://192.0.2.10:2379
    etcd_cafile: /missing.pem
  flannel:
    etcd_endpoints: http://192.0.2.10:2379
  units:
    - name: fleet.service
      command: start
    - name: locksmithd.service
      command: start
    - name: flanneld.service
      command: start
      drop-ins:
        - name: network.conf
          content: |
            [Service]
            ExecStartPre=/usr/bin/etcdctl --endpoints http://192.0.2.10:2379 set /coreos.com/network/config '{"Network":"10.77.0.0/16","Backend":{"Type":"alloc"}}'
    - name: tools.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sh /opt/tools.sh
`;

it.runIf(canIsolate)(
  'redirects agents and tools to the cluster, unless told to keep their addresses',
  async () => {
    const home = createTempHome(onTestFinished);
    const file = join(home, 'worker.yaml');
    writeFileSync(file, config);
    const servers = spawn('unshare', [...isolate, process.execPath, '-e', fakeServers]);
    onTestFinished(() => void servers.kill());
    await once(servers.stdout, 'data');
    let connections = '';
    servers.stdout.on('data', (data: Buffer) => (connections += data.toString()));
    const command = [
      'nsenter',
      `--target=${servers.pid}`,
      '--user',
      '--net',
      '--preserve-credentials',
      launcher,
    ];
    const corral = (...args: readonly string[]) => runAsSubprocess(args, { home, command });
    onTestFinished(async () => {
      await corral('down', '--if-exists');
    });
    const pollOptions = { timeout: 30_000 };
    const waitForKey = (key: string) =>
      expect
        .poll(async () => (await corral('etcdctl', 'ls', key)).stdout, pollOptions)
        .toContain(key);

    const up = await corral(
      'up',
      '--allow-host-etcd',
      '--central',
      '1',
      '--workers',
      '1',
      '--cloud-config',
      `worker=${file}`,
    );

    expect(up.code, up.stderr).toBe(0);
    expect(connections).toBe('');
    expect(up.stderr.match(/worker\.yaml:\d+ \S+(?= names an etcd outside)/g)).toEqual([
      'worker.yaml:6 LOCKSMITHD_ENDPOINT',
      'worker.yaml:20 fleet.etcd_servers',
      'worker.yaml:23 flannel.etcd_endpoints',
      'worker.yaml:35 --endpoints',
    ]);
    await waitForKey('/_coreos.com/fleet/machines');
    await waitForKey('/coreos.com/network/subnets');
    await waitForKey('/tools');
    const locksmithLog = async () => (await corral('logs', 'w1', '--unit', 'locksmithd')).stdout;
    await expect
      .poll(locksmithLog, pollOptions)
      .toMatch(/locksmithd starting.*http:\/\/127\.\d+\.0\.1:2379/);
    const added = await corral('node', 'add');
    expect(added.code, added.stderr).toBe(0);
    const listMachines = async () =>
      (await corral('etcdctl', 'ls', '/_coreos.com/fleet/machines')).stdout.trim().split('\n');
    await expect.poll(listMachines, pollOptions).toHaveLength(2);
    expect(connections).toBe('');

    await corral('stop');
    const kept = await corral('up', '--outside-etcd', 'keep');

    expect([kept.code, kept.stderr]).toEqual([
      0,
      expect.not.stringContaining('outside this cluster'),
    ]);
    await expect.poll(() => connections, pollOptions).toContain('192.0.2.10');
  },
);
