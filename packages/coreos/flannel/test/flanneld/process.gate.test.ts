// Tests the built flanneld and mk-docker-opts executables against a store.
import { spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { useStore } from '../support/network.js';

const client = useStore();
const bin = join(import.meta.dirname, '../../bin');
const waitOptions = { timeout: 20_000 };
const configKey = '/coreos.com/network/config';

let dir: string;
type Child = ChildProcessByStdio<null, null, Readable>;
const children: Child[] = [];

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-flanneld-'));
  writeFileSync(join(dir, 'systemd-notify'), `#!/bin/sh\necho "$@" >>${dir}/notified\n`, {
    mode: 0o755,
  });
});

afterEach(async () => {
  for (const child of children.splice(0)) {
    const exited = child.exitCode === null ? once(child, 'exit') : undefined;
    child.kill('SIGKILL');
    await exited;
  }
  rmSync(dir, { recursive: true });
});

function start(name: string, ...args: readonly string[]): Child {
  const child = spawn(process.execPath, [join(bin, `${name}.js`), ...args], {
    env: {
      PATH: `${dir}:/bin`,
      NOTIFY_SOCKET: join(dir, 'notify'),
      FLANNELD_ETCD_ENDPOINTS: client().endpoints.join(','),
      FLANNELD_SUBNET_FILE: join(dir, 'run/subnet.env'),
    },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  children.push(child);
  return child;
}

it('waits for a valid configuration, then writes its subnet and reports ready', async () => {
  let log = '';
  mkdirSync(join(dir, 'run'));
  writeFileSync(join(dir, 'run/subnet.env'), 'FLANNEL_SUBNET=10.9.0.1/24\n');
  const changeMarkerPath = join(dir, 'changed');
  const child = start(
    'flanneld',
    '--iface=lo',
    '--public-ip=10.0.0.1',
    `--on-change=echo $FLANNEL_SUBNET >${changeMarkerPath}`,
  );
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (log += chunk));
  await vi.waitFor(() => expect(log).toContain('none is set. Set one, such as'), waitOptions);
  await client().keys.set(configKey, '{Network}');
  await vi.waitFor(() => expect(log).toContain('it is not valid JSON'), waitOptions);
  await client().keys.set(configKey, '{"Network":"10.1.0.0/24","Backend":{"Type":"udp"}}');
  await vi.waitFor(() => expect(log).toContain('unknown backend type: udp'), waitOptions);

  await client().keys.set(configKey, '{"Network":"10.1.0.0/24","Backend":{"Type":"alloc"}}');
  await vi.waitFor(() => {
    expect(readFileSync(join(dir, 'notified'), 'utf8')).toMatch(
      /^--status=waiting for the network configuration: none is set\. [^]*\n--ready --status=\n$/,
    );
    expect(readFileSync(changeMarkerPath, 'utf8')).toBe('10.1.0.129/25\n');
  }, waitOptions);
  const mkDockerOpts = start(
    'mk-docker-opts',
    '-f',
    join(dir, 'run/subnet.env'),
    '-ic',
    '-d',
    join(dir, 'docker'),
  );
  expect(await once(mkDockerOpts, 'exit')).toEqual([0, null]);
  const exited = once(child, 'close');
  child.kill('SIGTERM');

  expect(await exited).toEqual([0, null]);
  expect(readFileSync(join(dir, 'run/subnet.env'), 'utf8')).toBe(
    'FLANNEL_NETWORK=10.1.0.0/24\nFLANNEL_SUBNET=10.1.0.129/25\n' +
      `FLANNEL_MTU=${readFileSync('/sys/class/net/lo/mtu', 'utf8')}FLANNEL_IPMASQ=false\n`,
  );
  expect(readFileSync(join(dir, 'docker'), 'utf8')).toMatch(
    /^DOCKER_OPT_BIP="--bip=10\.1\.0\.129\/25"\n[^]*DOCKER_OPTS=" --bip=/,
  );
  const lease = await client().keys.get('/coreos.com/network/subnets/10.1.0.128-25');
  expect(lease.node.value).toMatch(/^\{"PublicIP":"10\.0\.0\.1"/);
  expect(log.match(/"msg":"[^"]*"/g)).toEqual([
    ...Array<string>(3).fill('"msg":"waiting for the network configuration"'),
    '"msg":"running the --on-change command"',
    '"msg":"acquired a subnet"',
    '"msg":"Exiting..."',
  ]);
});

it('reports ready without a subnet after the configuration timeout', async () => {
  const changeMarkerPath = join(dir, 'changed');
  const readNotifications = (): string => readFileSync(join(dir, 'notified'), 'utf8');
  start(
    'flanneld',
    '--iface=lo',
    '--public-ip=10.0.0.9',
    '--etcd-prefix=/late',
    '--config-patience=1',
    `--on-change=echo $FLANNEL_SUBNET >${changeMarkerPath}`,
  );
  await vi.waitFor(() => expect(readNotifications()).toMatch(/^--ready$/m), waitOptions);
  expect(readNotifications()).toMatch(/^--status=waiting for the network configuration/m);

  await client().keys.set('/late/config', '{"Network":"10.1.0.0/24","Backend":{"Type":"alloc"}}');

  await vi.waitFor(() => {
    expect(readFileSync(changeMarkerPath, 'utf8')).toBe('10.1.0.129/25\n');
    expect(readNotifications()).toMatch(/\n--status=\n$/);
  }, waitOptions);
});

it('exits with 1 and a reason when flanneld or mk-docker-opts cannot run', async () => {
  const daemon = start('flanneld', '--iface=nope');
  const mkDockerOpts = start('mk-docker-opts', '-f', join(dir, 'none'));
  const exits = Promise.all([daemon, mkDockerOpts].map((child) => once(child, 'exit')));
  const errorOutputs = [daemon, mkDockerOpts].map((child) => text(child.stderr));

  expect(await exits).toEqual([
    [1, null],
    [1, null],
  ]);
  expect(await Promise.all(errorOutputs)).toEqual([
    'Failed to create NetworkManager: error looking up interface nope: route ip+net: no such network interface\n',
    expect.stringMatching(
      /^mk-docker-opts: .*none does not exist\. flanneld writes it once this machine has a subnet\n$/,
    ),
  ]);
});
