// Docker-only tests of link faults, which the kernel enforces. The effects are measured by programs
// inside the nodes.
import { expect, it } from 'vitest';
import { killKeeper } from '../../support/on-engine.js';
import { World, centralNames, usual } from '../../support/world.js';

/** With 50% packet loss, the chance of losing all of these datagrams or none is below one in a million. */
const datagrams = 100;
const receive = `
const socket = require('dgram').createSocket('udp4');
let count = 0;
socket.on('message', (data) => {
  if (data.toString() === 'one') count += 1;
  else require('fs').writeSync(1, count + '\\n'), process.exit();
});
socket.bind(7000, () => require('fs').writeFileSync('/tmp/receives', ''));`;
// Resolves the name only once. Otherwise each datagram would wait for its own DNS lookup, and the
// end marker could overtake the others.
const send = `
const socket = require('dgram').createSocket('udp4');
require('dns').lookup(process.argv[1], 4, (error, address) => {
  const say = (text) => socket.send(text, 7000, address);
  for (let i = 0; i < ${datagrams}; i += 1) say('one');
  let ends = 0;
  const timer = setInterval(() => {
    say('end');
    if ((ends += 1) === 30) clearInterval(timer), socket.close();
  }, 20);
});`;

/** Sends `datagramCount` UDP datagrams from one node to another, and returns how many arrive. */
async function arriving(world: World, from: string, to: string): Promise<number> {
  const begin = `rm -f /tmp/receives /tmp/count; (node -e "$0" >/tmp/count 2>&1 </dev/null &)
    until [ -e /tmp/receives ]; do sleep 0.05; done`;
  await world.run(to, ['sh', '-c', begin, receive]);
  await world.run(from, ['node', '-e', send, to]);
  const end = 'until [ -s /tmp/count ]; do sleep 0.05; done; cat /tmp/count';
  return Number((await world.run(to, ['sh', '-c', end])).stdout);
}

/**
 * Requests /version from one node to another. Returns curl's exit code, which is 0 on success and
 * 28 on a timeout.
 */
async function ask(world: World, from: string, to: string): Promise<number> {
  const url = `http://${to}:2379/version`;
  return (await world.run(from, ['curl', '-s', '-o', '/dev/null', '--max-time', '1', url])).code;
}

export function containerLinks(): void {
  it('applies packet loss and a bandwidth limit to one link, and removes both on heal', async () => {
    await using world = await World.share(usual('docker'));
    const [leader = '', near = '', far = ''] = centralNames(await world.cluster.status());
    const client = await world.client([leader]);
    await client.keys.set('/large', 'x'.repeat(400_000));
    await world.everywhere('/large', 'x'.repeat(400_000));
    const seconds = async (): Promise<number> => {
      const words = ['curl', '-s', '-o', '/dev/null', '-w', '%{time_total} %{size_download}'];
      const url = `http://${far}:2379/v2/keys/large`;
      const [time, size] = (await world.run(near, [...words, url])).stdout.split(' ').map(Number);
      expect(size).toBeGreaterThan(400_000);
      return time ?? NaN;
    };

    const link = [{ from: near, to: far }];
    const lossy = await world.cluster.inject({ kind: 'drop', links: link, lossRatio: 0.5 });
    const some = await arriving(world, near, far);
    const others = await arriving(world, near, leader);
    await world.cluster.heal({ id: lossy?.id ?? NaN });
    const all = await arriving(world, near, far);

    const slow = [{ from: far, to: near }];
    await world.cluster.inject({
      kind: 'slow',
      links: slow,
      delayMs: 0,
      jitterMs: 0,
      bytesPerSecond: 200_000,
    });
    const held = await seconds();
    await world.cluster.heal();
    const left = await world.run(far, ['sh', '-c', 'tc qdisc show dev eth0; iptables -S CORRAL']);

    expect(some).toBeGreaterThan(0);
    expect(some).toBeLessThan(datagrams);
    expect([others, all]).toEqual([datagrams, datagrams]);
    // 400 kB at 200 kB/s takes two seconds, minus the initial burst that the kernel allows.
    expect(held).toBeGreaterThan(1);
    expect(await seconds()).toBeLessThan(held);
    expect(left.stdout).not.toMatch(/htb|netem|-j /);
  });

  it('enforces a partition that was injected while the node was paused', async () => {
    await using world = await World.share(usual('docker'));
    const [leader = '', follower = '', other = ''] = centralNames(await world.cluster.status());

    const paused = await world.cluster.pause(follower);
    await world.cluster.partition([follower], [leader]);
    await world.cluster.heal({ id: paused?.id ?? NaN });
    const cut = await ask(world, follower, leader);
    const open = await ask(world, follower, other);
    await world.cluster.heal();

    expect([cut, open]).toEqual([28, 0]);
    expect(await ask(world, follower, leader)).toBe(0);
  });

  it('clears the faults of a killed daemon when the next daemon starts', async () => {
    await using world = await World.share(usual('docker'));
    const [leader = '', follower = ''] = centralNames(await world.cluster.status());
    await world.cluster.partition([follower], [leader]);
    const cut = await ask(world, follower, leader);

    await killKeeper(world.home);
    const faults = await world.cluster.faults();

    expect(cut).toBe(28);
    expect(faults).toEqual([]);
    expect(await ask(world, follower, leader)).toBe(0);
    await world.healthy();
  });
}
