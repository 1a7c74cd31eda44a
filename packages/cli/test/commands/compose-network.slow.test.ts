// Tests what the peers of a Compose container see in a power loss and in a change of its address.
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { nodeImageReference } from '@corral/images';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const [home, dir] = [createTempHome(afterAll), createTempHome(afterAll)];
const image = `corral-test/compose:${randomUUID().slice(0, 8)}`;
const eventually = { timeout: 60_000, interval: 300 };
const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;
if (!hasCompose)
  reportNotTested('Compose files are not booted here: "docker compose" is not installed');

const perl = (script: string) => [
  'perl',
  '-MIO::Socket::INET',
  '-e',
  script.replaceAll('$', '$$$$'),
];
const services = {
  // It greets each client, and keeps the connection open.
  pub: {
    image,
    command: perl(`$s = IO::Socket::INET->new(LocalPort => 9000, Listen => 9, ReuseAddr => 1);
      while ($c = $s->accept) { print $c "hello\\n"; push @all, $c }`),
    networks: { default: { aliases: ['news'] } },
    ports: ['127.0.0.1::9000'],
    restart: 'always',
  },
  // It only reads, and reconnects when its connection ends.
  sub: {
    image,
    command: perl(`for (;; sleep 1) {
      $c = IO::Socket::INET->new(PeerAddr => "pub:9000", Timeout => 1) or next; 1 while <$c> }`),
    restart: 'always',
  },
};

let cluster: Cluster;

async function corral(...args: string[]): Promise<void> {
  const environment = { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '' };
  const { code, stderr } = await runInProcess(args, { home, cwd: dir, environment });
  if (code !== 0) throw new Error(stderr);
}

const onNode = async (node: string, script: string): Promise<string> =>
  (await cluster.exec(node, ['sh', '-c', script])).stdout.trim();

const getAddress = (): string => cluster.plan.nodes.find(({ name }) => name === 'pub')!.address;

/** Returns both ends of the subscriber's connection. */
const readSubscription = (): Promise<string> =>
  onNode('sub', `ss -Htn state established dport = :9000 | awk '{ print $3, $4 }'`);

async function waitForSubscription(): Promise<string> {
  await expect.poll(readSubscription, eventually).toContain(`${getAddress()}:9000`);
  return readSubscription();
}

const canConnect = async (address: string): Promise<boolean> =>
  (await onNode('sub', `timeout 1 bash -c ': </dev/tcp/${address}/9000' && echo yes`)) === 'yes';

async function connectFromHost(): Promise<Socket> {
  const { hostPort } = cluster.plan.publishedPorts!.find(({ node }) => node === 'pub')!;
  const socket = connect(hostPort, '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'data');
  return socket;
}

describe.runIf(hasCompose && (await hasDocker()))('a Compose peer', { timeout: 300_000 }, () => {
  useNodeImage();

  beforeAll(async () => {
    const script = `programs=$(which perl cat getent)
      tar -ch $(ldd $programs | grep -o '/[^ :]*' | sort -u) /usr/lib/*/perl-base 2>/dev/null`;
    const run = ['run', '--rm', '--network=none', '--entrypoint=sh', nodeImageReference()];
    const input = execFileSync('docker', [...run, '-c', script], { maxBuffer: 64 * 1024 ** 2 });
    execFileSync('docker', ['import', '-', image], { input });
    writeFileSync(join(dir, 'compose.yaml'), JSON.stringify({ name: 'peers', services }));
    await corral('up', 'peers', '--compose', join(dir, 'compose.yaml'));
    cluster = Cluster.attach(home, 'peers');
  }, 300_000);

  afterAll(async () => {
    for (const name of Cluster.list(home)) await Cluster.attach(home, name).down();
    spawnSync('docker', ['rmi', image]);
  }, 300_000);

  it.for(['running', 'paused'])(
    'keeps a half-open connection to a %s node that has lost power',
    async (state) => {
      const subscription = await waitForSubscription();
      const socket = await connectFromHost();
      if (state === 'paused') await cluster.pause('pub');

      await cluster.powerLoss('pub');
      expect(socket.readyState, 'the published port').toBe('open');
      await cluster.heal();

      await expect.poll(() => socket.destroyed, eventually).toBe(true);
      await expect.poll(() => canConnect(getAddress()), eventually).toBe(true);
      expect(await readSubscription()).toBe(subscription);
      await onNode('sub', 'ss -K dport = :9000');
    },
  );

  it('reaches a container only at its new address, which a partition follows', async () => {
    const oldAddress = getAddress();
    await waitForSubscription();

    await corral('fault', 'ip-change', 'pub');
    await corral('fault', 'heal', 'pub');

    const address = getAddress();
    await expect.poll(() => canConnect(address), eventually).toBe(true);
    expect([address === oldAddress, await canConnect(oldAddress)]).toEqual([false, false]);
    await connectFromHost();
    for (const node of ['pub', 'sub'])
      for (const name of ['pub', 'news', 'pub.peers_default']) {
        const lookup = `docker exec ${node} getent hosts ${name} | cut -d ' ' -f 1`;
        expect(await onNode(node, lookup), `${name} on ${node}`).toBe(address);
      }
    await cluster.partition('pub', 'sub');
    expect(await canConnect(address)).toBe(false);
    await cluster.heal();
  });

  it('finds the new address after a second change and a stop', async () => {
    await cluster.changeIp('pub');
    await cluster.heal();
    const address = getAddress();

    await corral('stop', 'peers');
    await corral('up', 'peers');
    await waitForSubscription();

    expect(getAddress()).toBe(address);
  });
});
