// Docker-only tests of link faults, which act on packets. The effects are measured by programs
// inside the nodes.
import type { Cluster } from '@corral/cluster';
import type { sharedTest } from 'corral/vitest';
import { expect, onTestFinished } from 'vitest';
import { killDaemon } from '../../support/docker.js';
import {
  centralNodeNames,
  createClient,
  expectReplicated,
  measureRoundTripMs,
} from '../../support/helpers.js';

/** With 50% packet loss, the chance of losing all or none of these datagrams is below one in a million. */
const datagramCount = 100;
const receiverScript = `
const socket = require('dgram').createSocket('udp4');
let count = 0;
socket.on('message', (data) => {
  if (data.toString() === 'data') count += 1;
  else require('fs').writeSync(1, count + '\\n'), process.exit();
});
socket.bind(7000, () => require('fs').writeFileSync('/tmp/listening', ''));`;
// The sender resolves the host name only once. With one DNS lookup per datagram, the end marker
// could overtake the data.
const senderScript = `
const socket = require('dgram').createSocket('udp4');
require('dns').lookup(process.argv[1], 4, (error, address) => {
  const send = (text) => socket.send(text, 7000, address);
  for (let i = 0; i < ${datagramCount}; i += 1) send('data');
  let endMarkers = 0;
  const timer = setInterval(() => {
    send('end');
    if ((endMarkers += 1) === 30) clearInterval(timer), socket.close();
  }, 20);
});`;

async function countDeliveredDatagrams(
  cluster: Cluster,
  from: string,
  to: string,
): Promise<number> {
  const startReceiver = `rm -f /tmp/listening /tmp/count; (node -e "$0" >/tmp/count 2>&1 </dev/null &)
    until [ -e /tmp/listening ]; do sleep 0.05; done`;
  await cluster.exec(to, ['sh', '-c', startReceiver, receiverScript]);
  await cluster.exec(from, ['node', '-e', senderScript, to]);
  const readCount = 'until [ -s /tmp/count ]; do sleep 0.05; done; cat /tmp/count';
  return Number((await cluster.exec(to, ['sh', '-c', readCount])).stdout);
}

/** Appends a line with the sender, the number and the latency of each datagram to /tmp/datagrams. */
const recorderScript = `
const fs = require('fs');
const socket = require('dgram').createSocket({ type: 'udp4', recvBufferSize: 4_000_000 });
socket.on('message', (data) => {
  const [from, number, sentAt] = data.toString().split(' ');
  const latencyMs = Number(process.hrtime.bigint() - BigInt(sentAt)) / 1e6;
  fs.appendFileSync('/tmp/datagrams', JSON.stringify({ from, number: Number(number), latencyMs }) + '\\n');
});
socket.bind(7002, () => fs.writeFileSync('/tmp/datagrams', ''));`;
/**
 * Sends numbered datagrams until /tmp/streaming is removed, and then writes their count to /tmp/sent.
 * The socket is not connected, because a reset of the link would close it.
 */
const streamScript = `
const fs = require('fs');
const [, from, to] = process.argv;
const socket = require('dgram').createSocket('udp4');
let count = 0;
const send = (address) => {
  if (count === 10) fs.writeFileSync('/tmp/streaming', '');
  if (count > 10 && !fs.existsSync('/tmp/streaming')) fs.writeFileSync('/tmp/sent', count + '\\n'), process.exit();
  socket.send([from, count++, process.hrtime.bigint()].join(' '), 7002, address, () => setTimeout(send, 5, address));
};
require('dns').lookup(to, 4, (error, address) => send(address));`;

type Datagram = { readonly from: string; readonly number: number; readonly latencyMs: number };

async function sh(cluster: Cluster, node: string, ...args: readonly string[]): Promise<string> {
  return (await cluster.exec(node, ['sh', '-c', ...args])).stdout;
}

/** Returns a function that lists the datagrams that `node` has received so far. */
async function recordDatagrams(
  cluster: Cluster,
  node: string,
): Promise<() => Promise<readonly Datagram[]>> {
  const start = `rm -f /tmp/datagrams; node -e "$0" >/dev/null 2>&1 </dev/null & echo $!
    until [ -e /tmp/datagrams ]; do sleep 0.05; done`;
  const pid = await sh(cluster, node, start, recorderScript);
  onTestFinished(async () => {
    await sh(cluster, node, `kill ${pid}`);
  });
  return async () =>
    (await sh(cluster, node, 'cat /tmp/datagrams'))
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Datagram);
}

/** Returns a function that ends the stream, and lists the numbers of the datagrams that were sent. */
async function streamDatagrams(
  cluster: Cluster,
  from: string,
  to: string,
): Promise<() => Promise<readonly number[]>> {
  const start = `rm -f /tmp/sent /tmp/streaming; node -e "$0" ${from} ${to} >/dev/null 2>&1 </dev/null &
    until [ -e /tmp/streaming ]; do sleep 0.05; done`;
  await sh(cluster, from, start, streamScript);
  return async () => {
    const stop = 'rm /tmp/streaming; until [ -s /tmp/sent ]; do sleep 0.05; done; cat /tmp/sent';
    return Array.from({ length: Number(await sh(cluster, from, stop)) }, (_, i) => i);
  };
}

/** Returns curl's exit code: 0 on success, 7 if the connection is refused, and 28 on a timeout. */
async function curlVersion(
  cluster: Cluster,
  from: string,
  to: string,
  timeoutSeconds = 1,
): Promise<number> {
  const url = `http://${to}:2379/version`;
  const args = ['curl', '-s', '-o', '/dev/null', '--max-time', String(timeoutSeconds), url];
  return (await cluster.exec(from, args)).code;
}

export function defineContainerLinkTests(it: typeof sharedTest): void {
  it('applies packet loss and a bandwidth limit to a single link until they are healed', async ({
    cluster,
  }) => {
    const [leader = '', clientNode = '', serverNode = ''] = centralNodeNames(
      await cluster.status(),
    );
    await using client = await createClient(cluster, [leader]);
    await client.keys.set('/large', 'x'.repeat(400_000));
    await expectReplicated(cluster, '/large', 'x'.repeat(400_000));
    const timeDownload = async (): Promise<number> => {
      const curlArgs = ['curl', '-s', '-o', '/dev/null', '-w', '%{time_total} %{size_download}'];
      const url = `http://${serverNode}:2379/v2/keys/large`;
      const [time, size] = (await cluster.exec(clientNode, [...curlArgs, url])).stdout
        .split(' ')
        .map(Number);
      expect(size).toBeGreaterThan(400_000);
      return time ?? NaN;
    };

    const lossyLinks = [{ from: clientNode, to: serverNode }];
    const dropFault = await cluster.inject({
      kind: 'drop',
      links: lossyLinks,
      lossRatio: 0.5,
    });
    const deliveredWithLoss = await countDeliveredDatagrams(cluster, clientNode, serverNode);
    const deliveredOnOtherLink = await countDeliveredDatagrams(cluster, clientNode, leader);
    await cluster.heal({ id: dropFault?.id ?? NaN });
    const deliveredAfterHeal = await countDeliveredDatagrams(cluster, clientNode, serverNode);

    const slowLinks = [{ from: serverNode, to: clientNode }];
    await cluster.inject({
      kind: 'slow',
      links: slowLinks,
      delayMs: 0,
      jitterMs: 0,
      bytesPerSecond: 200_000,
    });
    const throttledSeconds = await timeDownload();
    await cluster.heal();
    const remainingRules = await cluster.exec(serverNode, [
      'sh',
      '-c',
      'tc class show dev eth0; tc filter show dev eth0; iptables -t mangle -S CORRAL',
    ]);

    expect(deliveredWithLoss).toBeGreaterThan(0);
    expect(deliveredWithLoss).toBeLessThan(datagramCount);
    expect([deliveredOnOtherLink, deliveredAfterHeal]).toEqual([datagramCount, datagramCount]);
    // 400 kB at 200 kB/s takes two seconds, minus the initial burst that the kernel allows.
    expect(throttledSeconds).toBeGreaterThan(1);
    expect(await timeDownload()).toBeLessThan(throttledSeconds);
    expect(remainingRules.stdout).not.toMatch(/class|filter|-j /);
  });

  it('delivers the packets that a bandwidth limit has queued when it is healed', async ({
    cluster,
  }) => {
    const [, sender = '', receiver = ''] = centralNodeNames(await cluster.status());
    const limit = (bytesPerSecond: number) =>
      cluster.inject({
        kind: 'slow',
        links: [{ from: sender, to: receiver }],
        delayMs: 0,
        jitterMs: 0,
        bytesPerSecond,
      });
    const readBytes = async (): Promise<number> =>
      Number((await cluster.exec(receiver, ['sh', '-c', 'wc -c </tmp/received'])).stdout);
    // UDP retransmits nothing, so it shows whether a queued packet was dropped.
    const startReceiver = `: >/tmp/received
      (socat -u -T 120 UDP4-RECV:7001,rcvbuf=1000000 - >>/tmp/received 2>/dev/null </dev/null &)
      until ss -Hlun sport = :7001 | grep -q .; do sleep 0.05; done`;
    await cluster.exec(receiver, ['sh', '-c', startReceiver]);
    await limit(200);
    const strictFault = await limit(100);
    const send = `head -c 50000 /dev/zero | socat -u -b 1000 - UDP4-SENDTO:${receiver}:7001`;
    await cluster.exec(sender, ['sh', '-c', send]);

    // A change of another link must not allow a new burst.
    await cluster.slow(sender, 'w1', { bytesPerSecond: 1_000_000 });
    const bytesAfterOtherChange = await readBytes();
    await cluster.heal({ id: strictFault?.id ?? NaN });
    const bytesWhileLimited = await readBytes();
    await cluster.heal();

    expect(bytesAfterOtherChange).toBeLessThan(30_000);
    expect(bytesWhileLimited).toBeLessThan(50_000);
    await expect.poll(readBytes, { timeout: 20_000 }).toBe(50_000);
  });

  it('delays packets in order and keeps a cut, while other rules of the same nodes change', async ({
    cluster,
  }) => {
    const listReceived = await recordDatagrams(cluster, 'w1');
    await cluster.slow('n1', 'w1', { delayMs: 100, jitterMs: 50, bytesPerSecond: 1_000_000 });
    await cluster.partition(['n2'], ['w1']);
    const [stopDelayed, stopCut] = await Promise.all([
      streamDatagrams(cluster, 'n1', 'w1'),
      streamDatagrams(cluster, 'n2', 'w1'),
    ]);

    const faults = [
      await cluster.slow('n3', 'w1', { delayMs: 10 }),
      await cluster.slow('n1', 'w1', { delayMs: 20 }),
      await cluster.slow('n2', 'n1', { delayMs: 1 }),
      await cluster.refuse('n1', 'w1'),
    ];
    const refusedCode = await curlVersion(cluster, 'n1', 'w1', 30);
    for (const fault of faults) await cluster.heal({ id: fault?.id ?? NaN });
    const [sentNumbers] = await Promise.all([stopDelayed(), stopCut()]);

    await expect
      .poll(async () => (await listReceived()).map(({ from, number }) => `${from} ${number}`), {
        timeout: 20_000,
      })
      .toEqual(sentNumbers.map((number) => `n1 ${number}`));
    expect((await listReceived()).filter(({ latencyMs }) => latencyMs < 100)).toEqual([]);
    expect(refusedCode).toBe(7);
  });

  it('delivers the packets that a delay holds when it is healed, and leaves nothing behind', async ({
    cluster,
  }) => {
    const listReceived = await recordDatagrams(cluster, 'w1');
    await cluster.slow('n1', 'w1', { delayMs: 3_600_000 });
    const sentNumbers = await (await streamDatagrams(cluster, 'n1', 'w1'))();
    const receivedWhileDelayed = await listReceived();

    await cluster.heal();

    expect(receivedWhileDelayed).toEqual([]);
    await expect
      .poll(async () => (await listReceived()).map(({ number }) => number), { timeout: 20_000 })
      .toEqual(sentNumbers);
    const listLeftovers = '{ iptables-save; ls /run; ps -e -o comm; } | grep -i corral-delay';
    await expect.poll(() => sh(cluster, 'w1', listLeftovers), { timeout: 20_000 }).toBe('');
  });

  it("keeps a delay across a reboot and a pause, and when the user's saved iptables rules are restored", async ({
    cluster,
  }) => {
    await cluster.slow('n1', 'w1', { delayMs: 100 });
    await cluster.act('w1', 'reboot');
    await cluster.heal({ id: (await cluster.pause('w1'))?.id ?? NaN });
    const roundTripMs = await measureRoundTripMs(cluster, 'n1', 'w1');
    const restoreRules = `printf '*raw\\nCOMMIT\\n' >/var/lib/iptables/rules-save
      /usr/lib/corral/restore-rules && echo restored; rm /var/lib/iptables/rules-save`;

    expect(roundTripMs).toBeGreaterThanOrEqual(100);
    expect(await sh(cluster, 'w1', restoreRules)).toBe('restored\n');
    expect(await measureRoundTripMs(cluster, 'n1', 'w1')).toBeGreaterThanOrEqual(100);
  });

  it("keeps packet loss when the user's saved iptables rules are restored", async ({ cluster }) => {
    await cluster.inject({ kind: 'drop', links: [{ from: 'w1', to: 'n1' }], lossRatio: 1 });
    const restoreRules = `printf '*mangle\\nCOMMIT\\n' >/var/lib/iptables/rules-save
      /usr/lib/corral/restore-rules && echo restored; rm /var/lib/iptables/rules-save`;

    expect(await sh(cluster, 'w1', restoreRules)).toBe('restored\n');
    expect(await curlVersion(cluster, 'w1', 'n1')).toBe(28);
  });

  it('enforces a partition that was injected while one of its nodes was paused', async ({
    cluster,
  }) => {
    const [leader = '', follower = '', otherFollower = ''] = centralNodeNames(
      await cluster.status(),
    );

    const pauseFault = await cluster.pause(follower);
    await cluster.partition([follower], [leader]);
    await cluster.heal({ id: pauseFault?.id ?? NaN });
    const partitionedCode = await curlVersion(cluster, follower, leader);
    const reachableCode = await curlVersion(cluster, follower, otherFollower);
    await cluster.heal();

    expect([partitionedCode, reachableCode]).toEqual([28, 0]);
    expect(await curlVersion(cluster, follower, leader)).toBe(0);
  });

  it("clears a killed daemon's faults when a new daemon starts", async ({ cluster }) => {
    const [leader = '', follower = ''] = centralNodeNames(await cluster.status());
    await cluster.partition([follower], [leader]);
    const partitionedCode = await curlVersion(cluster, follower, leader);

    await killDaemon(cluster.folder);
    const faults = await cluster.faults();

    expect(partitionedCode).toBe(28);
    expect(faults).toEqual([]);
    expect(await curlVersion(cluster, follower, leader)).toBe(0);
    await cluster.waitFor.healthy({ within: '20s' });
  });
}
