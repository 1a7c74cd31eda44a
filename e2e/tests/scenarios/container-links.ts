// Docker-only tests of link faults, which the kernel enforces. The effects are measured by programs
// inside the nodes.
import { expect, it } from 'vitest';
import { killDaemon } from '../../support/docker.js';
import {
  ClusterFixture,
  centralNodeNames,
  fastRestartOptions,
} from '../../support/cluster-fixture.js';

/** With 50% packet loss, the chance of losing all of these datagrams or none is below one in a million. */
const datagramCount = 100;
const receiverScript = `
const socket = require('dgram').createSocket('udp4');
let count = 0;
socket.on('message', (data) => {
  if (data.toString() === 'one') count += 1;
  else require('fs').writeSync(1, count + '\\n'), process.exit();
});
socket.bind(7000, () => require('fs').writeFileSync('/tmp/receives', ''));`;
// Resolves the name only once. Otherwise each datagram would wait for its own DNS lookup, and the
// end marker could overtake the others.
const senderScript = `
const socket = require('dgram').createSocket('udp4');
require('dns').lookup(process.argv[1], 4, (error, address) => {
  const say = (text) => socket.send(text, 7000, address);
  for (let i = 0; i < ${datagramCount}; i += 1) say('one');
  let ends = 0;
  const timer = setInterval(() => {
    say('end');
    if ((ends += 1) === 30) clearInterval(timer), socket.close();
  }, 20);
});`;

/** Sends `datagramCount` UDP datagrams from one node to another, and returns how many arrive. */
async function countDeliveredDatagrams(
  fixture: ClusterFixture,
  from: string,
  to: string,
): Promise<number> {
  const startReceiver = `rm -f /tmp/receives /tmp/count; (node -e "$0" >/tmp/count 2>&1 </dev/null &)
    until [ -e /tmp/receives ]; do sleep 0.05; done`;
  await fixture.exec(to, ['sh', '-c', startReceiver, receiverScript]);
  await fixture.exec(from, ['node', '-e', senderScript, to]);
  const readCount = 'until [ -s /tmp/count ]; do sleep 0.05; done; cat /tmp/count';
  return Number((await fixture.exec(to, ['sh', '-c', readCount])).stdout);
}

/**
 * Requests /version from one node to another. Returns curl's exit code, which is 0 on success and
 * 28 on a timeout.
 */
async function curlVersion(fixture: ClusterFixture, from: string, to: string): Promise<number> {
  const url = `http://${to}:2379/version`;
  return (await fixture.exec(from, ['curl', '-s', '-o', '/dev/null', '--max-time', '1', url])).code;
}

export function defineContainerLinkTests(): void {
  it('applies packet loss and a bandwidth limit to one link, and removes both on heal', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions('docker'));
    const [leader = '', clientNode = '', serverNode = ''] = centralNodeNames(
      await fixture.cluster.status(),
    );
    const client = await fixture.createClient([leader]);
    await client.keys.set('/large', 'x'.repeat(400_000));
    await fixture.waitForReplication('/large', 'x'.repeat(400_000));
    const timeDownload = async (): Promise<number> => {
      const curlArgs = ['curl', '-s', '-o', '/dev/null', '-w', '%{time_total} %{size_download}'];
      const url = `http://${serverNode}:2379/v2/keys/large`;
      const [time, size] = (await fixture.exec(clientNode, [...curlArgs, url])).stdout
        .split(' ')
        .map(Number);
      expect(size).toBeGreaterThan(400_000);
      return time ?? NaN;
    };

    const lossyLinks = [{ from: clientNode, to: serverNode }];
    const dropFault = await fixture.cluster.inject({
      kind: 'drop',
      links: lossyLinks,
      lossRatio: 0.5,
    });
    const deliveredWithLoss = await countDeliveredDatagrams(fixture, clientNode, serverNode);
    const deliveredOnOtherLink = await countDeliveredDatagrams(fixture, clientNode, leader);
    await fixture.cluster.heal({ id: dropFault?.id ?? NaN });
    const deliveredAfterHeal = await countDeliveredDatagrams(fixture, clientNode, serverNode);

    const slowLinks = [{ from: serverNode, to: clientNode }];
    await fixture.cluster.inject({
      kind: 'slow',
      links: slowLinks,
      delayMs: 0,
      jitterMs: 0,
      bytesPerSecond: 200_000,
    });
    const throttledSeconds = await timeDownload();
    await fixture.cluster.heal();
    const remainingRules = await fixture.exec(serverNode, [
      'sh',
      '-c',
      'tc qdisc show dev eth0; iptables -S CORRAL',
    ]);

    expect(deliveredWithLoss).toBeGreaterThan(0);
    expect(deliveredWithLoss).toBeLessThan(datagramCount);
    expect([deliveredOnOtherLink, deliveredAfterHeal]).toEqual([datagramCount, datagramCount]);
    // 400 kB at 200 kB/s takes two seconds, minus the initial burst that the kernel allows.
    expect(throttledSeconds).toBeGreaterThan(1);
    expect(await timeDownload()).toBeLessThan(throttledSeconds);
    expect(remainingRules.stdout).not.toMatch(/htb|netem|-j /);
  });

  it('enforces a partition that was injected while the node was paused', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions('docker'));
    const [leader = '', follower = '', otherFollower = ''] = centralNodeNames(
      await fixture.cluster.status(),
    );

    const pauseFault = await fixture.cluster.pause(follower);
    await fixture.cluster.partition([follower], [leader]);
    await fixture.cluster.heal({ id: pauseFault?.id ?? NaN });
    const partitionedCode = await curlVersion(fixture, follower, leader);
    const reachableCode = await curlVersion(fixture, follower, otherFollower);
    await fixture.cluster.heal();

    expect([partitionedCode, reachableCode]).toEqual([28, 0]);
    expect(await curlVersion(fixture, follower, leader)).toBe(0);
  });

  it('clears the faults of a killed daemon when the next daemon starts', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions('docker'));
    const [leader = '', follower = ''] = centralNodeNames(await fixture.cluster.status());
    await fixture.cluster.partition([follower], [leader]);
    const partitionedCode = await curlVersion(fixture, follower, leader);

    await killDaemon(fixture.home);
    const faults = await fixture.cluster.faults();

    expect(partitionedCode).toBe(28);
    expect(faults).toEqual([]);
    expect(await curlVersion(fixture, follower, leader)).toBe(0);
    await fixture.waitForHealthy();
  });
}
