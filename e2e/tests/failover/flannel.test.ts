// A node keeps its subnet through reboots and outages, no two nodes share one, and packets reach the
// node that holds a subnet. CoreOS's kola only pings between the nodes of a healthy cluster.
import { useNodeImage } from '@corral/cluster/testing';
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import { expect, failoverTest } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { describe, vi } from 'vitest';
import {
  confineNetwork,
  confineNetworkCommand,
  expectFullTtl,
  formatContainerUnit,
  formatUnitEntry,
  formatWebServer,
  leaseKey,
  listRoutedSubnets,
  network,
  pollOptions,
  readExample,
  readLease,
  readSubnet,
  shortenLease,
} from './support/flannel.js';
import { canUseContainers, runScript } from './support/machines.js';
import { WriteGates, gateUrl } from './support/write-gate.js';

const canRun = canUseContainers('flannel');
const layout = { runtime: 'docker', central: 1, workers: 2 } as const;
const v2Test = failoverTest.extend('apis', ['v2']);

describe.runIf(canRun).concurrent('Docker containers with host-gw', () => {
  useNodeImage();

  const workers = ['w1', 'w2'] as const;
  const webUnit = formatUnitEntry('web.service', formatContainerUnit('web', formatWebServer()));
  const text = confineNetwork(readExample('flannel/node.yaml')) + webUnit;
  const test = v2Test.extend('spec', {
    ...layout,
    cloudConfigs: { worker: { file: 'node.yaml', text } },
  });

  test('a node keeps its subnet through outages and a reboot, and moves if it loses the lease', async ({
    cluster,
  }) => {
    await using etcd = await cluster.client({ node: 'n1' });
    const readSubnets = () => Promise.all(workers.map((node) => readSubnet(cluster, node)));
    const [, address] = await waitForTraffic(cluster, 'after the boot');
    const subnets = await readSubnets();

    // No packet is lost while the store is down and flanneld restarts.
    const stopPing = await startPing(cluster, 'w1', address);
    await cluster.kill('n1');
    await runScript(
      cluster,
      'w1',
      'systemctl stop flanneld && systemctl --no-block start flanneld',
    );
    await cluster.heal();
    await cluster.waitFor.unit('flanneld', { nodes: 'w1' });
    expect(await stopPing(), 'packets from w1 to w2 were lost while etcd was down').toEqual([]);

    // Both leases expire while the store is unreachable. On w1, only subnet.env remembers the subnet.
    await cluster.refuse(workers, 'n1');
    await runScript(cluster, 'w1', 'systemctl --no-block restart flanneld');
    for (const subnet of subnets) await shortenLease(etcd, subnet, 1);
    await waitForLeases(etcd, 0);
    await cluster.heal();
    const leases = await waitForLeases(etcd, 2);
    expect(
      leases.map(({ key }) => key).sort(),
      'w1 or w2 changed its subnet after its lease expired',
    ).toEqual(subnets.map(leaseKey).sort());
    for (const lease of leases) expectFullTtl(lease);
    await waitForTraffic(cluster, 'after the leases expired');

    // w1 reboots during an outage that outlasts flanneld's start timeout, so Docker starts before flanneld.
    await runScript(cluster, 'w1', shortenStartTimeoutScript);
    await cluster.kill(['n1', 'w1']);
    await cluster.heal({ node: 'w1' });
    await vi.waitFor(() => readContainerAddress(cluster, 'w1'), pollOptions);
    await runScript(cluster, 'w1', `rm ${timeoutDropIn} && systemctl daemon-reload`);
    await cluster.heal();
    await waitForTraffic(cluster, 'after the reboot');
    expect(await readSubnets(), "w1 or w2 changed its subnet at w1's reboot").toEqual(subnets);

    // Another machine gets w1's subnet. w1 joins with a new one while w2's watch is broken.
    const [lostSubnet] = subnets;
    const otherMachine = {
      PublicIP: (await cluster.resolve('n1')).address,
      BackendType: 'host-gw',
    };
    await cluster.refuse('w2', 'n1');
    await etcd.keys.set(leaseKey(lostSubnet), JSON.stringify(otherMachine));
    await waitForLeases(etcd, 3);
    await cluster.heal();
    await vi.waitFor(
      async () =>
        expect(
          await readSubnet(cluster, 'w1'),
          'w1 keeps a subnet that another machine holds',
        ).not.toBe(lostSubnet),
      pollOptions,
    );
    const [newSubnet] = await readSubnets();
    await vi.waitFor(
      async () =>
        expect(
          await listRoutedSubnets(cluster, 'w2'),
          'w2 has no route to w1 after w1 lost its subnet',
        ).toContain(newSubnet),
      pollOptions,
    );
    // The route had to appear within the usual timeout. Docker's restart can take longer on a busy machine.
    await waitForTraffic(cluster, 'after w1 lost its subnet', 120_000);

    // The other machine leaves for good.
    await shortenLease(etcd, lostSubnet, 1);
    await vi.waitFor(
      async () =>
        expect(
          await listRoutedSubnets(cluster, 'w2'),
          "w2's routes do not follow the leases",
        ).toEqual([newSubnet]),
      pollOptions,
    );
  });

  const timeoutDropIn = '/etc/systemd/system/flanneld.service.d/60-timeout.conf';
  const shortenStartTimeoutScript = `printf '%s\\n' [Unit] StartLimitIntervalSec=0 \
    [Service] TimeoutStartSec=1 RestartSec=1 >${timeoutDropIn}`;

  /** Waits until each container is in its node's subnet and reaches the other. Returns their addresses. */
  function waitForTraffic(
    cluster: Cluster,
    when: string,
    timeout = pollOptions.timeout,
  ): Promise<readonly [string, string]> {
    const locate = async (node: string): Promise<string> => {
      const address = await readContainerAddress(cluster, node);
      const subnet = address.replace(/\d+$/, '0/24');
      expect(subnet, `${node}'s container is outside the node's subnet ${when}`).toBe(
        await readSubnet(cluster, node),
      );
      return address;
    };
    const request = (from: string, address: string): Promise<string> =>
      runScript(cluster, from, `docker exec web ${curl} ${address} 2>&1 || true`);
    return vi.waitFor(
      async () => {
        const [first, second] = await Promise.all([locate('w1'), locate('w2')]);
        const responses = await Promise.all([request('w2', first), request('w1', second)]);
        expect(responses, `the containers on w1 and w2 do not reach each other ${when}`).toEqual(
          workers,
        );
        return [first, second] as const;
      },
      { ...pollOptions, timeout },
    );
  }

  function readContainerAddress(cluster: Cluster, node: string): Promise<string> {
    return runScript(
      cluster,
      node,
      "docker inspect -f '{{.NetworkSettings.IPAddress}}' web | grep .",
    );
  }
});

describe.runIf(canRun).concurrent('three nodes and two subnets with vxlan', () => {
  useNodeImage();

  const nodes = ['n1', 'w1', 'w2'];
  const [first, second] = ['10.1.1.0/24', '10.1.2.0/24'];
  const config = { Network: network, SubnetMax: '10.1.2.0', Backend: { Type: 'vxlan' } };
  const test = v2Test.extend('spec', layout);

  test('a subnet has one holder at a time, and packets follow it', async ({ cluster }) => {
    await using etcd = await cluster.client({ node: 'n1' });
    const gates = new WriteGates(cluster);
    await etcd.keys.set('/coreos.com/network/config', JSON.stringify(config));

    // All nodes see both subnets as free before any of them writes a lease.
    await Promise.all(
      nodes.map(async (node) => {
        await gates.hold(node);
        await gates.start(node);
        await runScript(cluster, node, joinScript);
        await gates.waitForHeldWrite(node);
      }),
    );
    await Promise.all(nodes.map((node) => gates.release(node)));
    const outcomes = await Promise.all(nodes.map((node) => waitForOutcome(cluster, node)));
    expect(
      [...outcomes].sort(),
      `the subnets do not have one holder each (${nodes.map((node, i) => `${node}: ${outcomes[i]}`).join(', ')})`,
    ).toEqual([first, second, outOfSubnets]);
    const [early = '', steady = '', late = ''] = [first, second, outOfSubnets].map(
      (outcome) => nodes[outcomes.indexOf(outcome)],
    );
    await waitForTraffic(cluster, { [early]: first, [steady]: second });

    // A lease is renewed, even if the first attempt is lost.
    await gates.hold(early);
    await shortenLease(etcd, first, 600);
    await gates.waitForHeldWrite(early);
    await gates.stop(early);
    await gates.start(early);
    await vi.waitFor(async () => expectFullTtl(await readLease(etcd, first)), pollOptions);

    // The next renewal arrives after the lease has expired and another node has taken the subnet. The
    // third node misses all of that, and the store discards the events before it watches again.
    await gates.stop(steady);
    await gates.hold(early);
    await shortenLease(etcd, first, 600);
    await gates.waitForHeldWrite(early);
    await shortenLease(etcd, first, 1);
    await vi.waitFor(
      async () =>
        expect(
          await readSubnet(cluster, late),
          `${late} did not take the expired subnet of ${early}`,
        ).toBe(first),
      pollOptions,
    );
    const newLease = await readLease(etcd, first);
    await gates.release(early);
    await vi.waitFor(async () => {
      const hasYielded =
        (await isOutOfSubnets(cluster, early)) || (await isOutOfSubnets(cluster, late));
      expect(hasYielded, `${early} and ${late} both hold ${first}`).toBe(true);
    }, pollOptions);
    expect(
      (await readLease(etcd, first)).modifiedIndex,
      `a late renewal by ${early} overwrote ${late}'s lease of ${first}`,
    ).toBe(newLease.modifiedIndex);
    await overflowEventHistory(etcd);
    await gates.start(steady);
    await waitForTraffic(cluster, { [late]: first, [steady]: second });

    // A new machine replaces a dead one at the same address, and inherits its reservation.
    await runScript(cluster, steady, 'systemctl stop flanneld && rm /run/flannel/subnet.env');
    const holder = JSON.parse((await readLease(etcd, second)).value ?? '') as object;
    await etcd.keys.set(leaseKey(second), JSON.stringify({ ...holder, NodeID: 'dead' }));
    await runScript(cluster, steady, 'systemctl --no-block start flanneld');
    expect(
      await waitForOutcome(cluster, steady),
      `the new machine at ${steady}'s address did not inherit its subnet`,
    ).toBe(second);
    expect(
      (await readLease(etcd, second)).ttl,
      `${steady} gave its reservation a TTL`,
    ).toBeUndefined();

    // That machine leaves, and the node that lost its subnet gets this one.
    await runScript(cluster, steady, 'systemctl stop flanneld');
    await shortenLease(etcd, second, 1);
    await waitForTraffic(cluster, { [late]: first, [early]: second });
  });

  const joinScript = `set -e
    ${confineNetworkCommand}
    systemd-run --unit web node -e "${formatWebServer()}"
    mkdir -p /run/flannel
    echo FLANNELD_ETCD_ENDPOINTS=${gateUrl} >/run/flannel/options.env
    systemctl --no-block start flanneld`;

  const outOfSubnets = 'out of subnets';

  async function isOutOfSubnets(cluster: Cluster, node: string): Promise<boolean> {
    const status = await runScript(cluster, node, 'systemctl show --property StatusText flanneld');
    return status.includes(outOfSubnets);
  }

  /** Returns the first subnet that a node gets, or `outOfSubnets`. */
  function waitForOutcome(cluster: Cluster, node: string): Promise<string> {
    return vi.waitFor(async () => {
      if (await isOutOfSubnets(cluster, node)) return outOfSubnets;
      const subnet = await readSubnet(cluster, node);
      if (subnet === undefined) throw new Error(`${node} has no subnet`);
      return subnet;
    }, pollOptions);
  }

  /** Waits until two nodes reach each other at the first address of their subnets, which vxlan assigns. */
  async function waitForTraffic(cluster: Cluster, subnets: Record<string, string>): Promise<void> {
    const holders = Object.keys(subnets);
    for (const [to, subnet] of Object.entries(subnets)) {
      const from = holders.find((node) => node !== to) ?? '';
      const script = `${curl} ${subnet.replace('/24', '')} 2>&1 || true`;
      await vi.waitFor(async () => {
        const response = await runScript(cluster, from, script);
        expect(response, `packets from ${from} to ${subnet} do not reach its holder ${to}`).toBe(
          to,
        );
      }, pollOptions);
    }
  }
});

const curl = 'curl --silent --show-error --connect-timeout 1 --max-time 10';

function waitForLeases(etcd: EtcdClient, count: number): Promise<readonly EtcdNode[]> {
  return vi.waitFor(async () => {
    const { node } = await etcd.keys.get('/coreos.com/network/subnets');
    expect(node.nodes, `n1 does not hold ${count} subnet leases`).toHaveLength(count);
    return node.nodes;
  }, pollOptions);
}

/** The store keeps 1,000 events. A watch that resumes at an older index fails. */
async function overflowEventHistory(etcd: EtcdClient): Promise<void> {
  const write = async (): Promise<void> => {
    for (let count = 0; count < 21; count += 1) await etcd.keys.set('/unrelated', '');
  };
  await Promise.all(Array.from({ length: 50 }, write));
}

/** Pings 20 times per second. The returned function stops that, and lists the sequence numbers without a reply. */
async function startPing(
  cluster: Cluster,
  from: string,
  address: string,
): Promise<() => Promise<readonly number[]>> {
  const log = '/run/ping.log';
  const readReplies = async (): Promise<number[]> => {
    const text = await runScript(cluster, from, `cat ${log}`);
    return [...text.matchAll(/bytes from .* icmp_seq=(\d+) /g)].map(([, number]) => Number(number));
  };
  const waitForReplies = (count: number): Promise<number[]> =>
    vi.waitFor(async () => {
      const replies = await readReplies();
      expect(replies.length, `${from} gets no ping replies from ${address}`).toBeGreaterThanOrEqual(
        count,
      );
      return replies;
    }, pollOptions);
  const start = `systemd-run --unit ping --property StandardOutput=file:${log} ping -n -i 0.05 ${address}`;
  await runScript(cluster, from, start);
  await waitForReplies(1);
  return async () => {
    // A loss at the end only shows as a gap once there are later replies.
    const replies = await waitForReplies((await readReplies()).length + 10);
    await runScript(cluster, from, 'systemctl stop ping');
    const sent = Array.from({ length: Math.max(...replies) }, (_, index) => index + 1);
    return sent.filter((number) => !replies.includes(number));
  };
}
