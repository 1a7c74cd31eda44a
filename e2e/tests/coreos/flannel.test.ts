// Tests Docker containers that run inside two nodes and get their addresses from flanneld. The
// containers must reach each other, even after a reboot. Faults on the link between the nodes must
// also affect them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { sharedTest, test } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';
import { createClient, measureRoundTripMs, pollNodes } from '../../support/helpers.js';

const file = 'examples/flannel/node.yaml';
const text = readFileSync(join(import.meta.dirname, '../../..', file), 'utf8');
const networkConfigKey = '/coreos.com/network/config';
const dropInPath = '/etc/systemd/system/flanneld.service.d/50-network-config.conf';

/** Builds an image from the node's socat binary, and runs a TCP echo server in a container. */
const echoServerScript = `set -e
tar -chf - -C / usr/bin/socat $(ldd /usr/bin/socat | grep -o '/[^ ]*' | cut -c 2-) | docker import - socat
docker run -d --name echo --restart always --stop-signal KILL socat /usr/bin/socat -d -d TCP-LISTEN:7,fork,reuseaddr PIPE`;

/** `expected` is matched against the unit's status, formatted as "state: reason". */
async function waitForFlanneld(cluster: Cluster, node: string, expected: RegExp): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    const { units } = await cluster.resolve(node);
    const unit = units.find(({ name }) => name === 'flanneld.service');
    return expected.test(`${unit?.state}: ${unit?.reason ?? ''}`) ? true : undefined;
  };
  const description = `flanneld of ${node} to be ${expected}`;
  await pollNodes(description, check, 30_000);
}

const it = sharedTest.extend(
  'spec',
  { scope: 'file' },
  {
    runtime: 'docker',
    central: 1,
    workers: 1,
    failover: 'quick',
    cloudConfigs: { central: { file, text }, worker: { file, text } },
  },
);

describe.runIf(canBoot('docker'))('containers on two nodes with flannel', () => {
  useNodeImage();

  let cluster: Cluster;

  async function sh(node: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await cluster.exec(node, script);
    if (code !== 0) throw new Error(`${node}: ${script} exited with ${code}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  const fetchEchoAddress = (node: string): Promise<string> =>
    sh(node, "docker inspect -f '{{.NetworkSettings.IPAddress}}' echo");

  /** Returns true if a new container on n1 gets a reply from the echo container on w1. */
  async function canReachEcho(): Promise<boolean> {
    const target = `TCP:${await fetchEchoAddress('w1')}:7,connect-timeout=1`;
    const script = `echo across | docker run --rm -i socat /usr/bin/socat -t 5 - ${target}`;
    return (await cluster.exec('n1', script)).stdout === 'across\n';
  }

  /** Polls, because flanneld adds the route to a subnet shortly after the subnet is leased. */
  const waitUntilReachable = (): Promise<true> =>
    pollNodes('w1 to be reachable', async () => (await canReachEcho()) || undefined, 30_000);

  async function expectPartitionBlocksTraffic(): Promise<void> {
    const partition = await cluster.partition(['n1'], ['w1']);
    expect(await canReachEcho()).toBe(false);
    await cluster.heal({ id: partition?.id ?? NaN });
    expect(await canReachEcho()).toBe(true);
  }

  /** Both addresses are in flannel's subnets, so neither identifies a node. */
  async function expectDelayAffectsTraffic(): Promise<void> {
    const source = await sh('n1', '. /run/flannel/subnet.env; echo ${FLANNEL_SUBNET%/*}');
    const target = await fetchEchoAddress('w1');
    await cluster.slow('n1', 'w1', { delayMs: 100 });
    await cluster.slow('w1', 'n1', { delayMs: 50 });
    const roundTripMs = await measureRoundTripMs(cluster, 'n1', '-I', source, target);
    await cluster.heal();
    expect(roundTripMs).toBeGreaterThanOrEqual(150);
  }

  // The `cluster` fixture would reset the store before each test, and so delete flannel's config and leases.
  it.beforeAll(async ({ booted }) => {
    cluster = booted;
    await Promise.all(['n1', 'w1'].map((node) => sh(node, echoServerScript)));
  }, 180_000);

  it("containers see each other's real addresses, without NAT", async () => {
    await waitUntilReachable();
    const subnet = await sh('n1', '. /run/flannel/subnet.env; echo ${FLANNEL_SUBNET%.*}.');

    const connectionLog = await sh(
      'w1',
      'docker logs echo 2>&1 | grep -o "connection from [^ ]* [0-9.]*"',
    );

    expect(connectionLog).toContain(`from AF=2 ${subnet}`);
  });

  it('a container finds another node by name', async () => {
    const script = 'docker run --rm socat /usr/bin/socat -u TCP4:w1:22,readbytes=4 -';

    expect(await sh('n1', script)).toBe('SSH-');
  });

  it('a partition, delay or bandwidth limit between nodes also affects their containers', async () => {
    await waitUntilReachable();

    await expectPartitionBlocksTraffic();
    await expectDelayAffectsTraffic();
    const links = [{ from: 'n1', to: 'w1' }];
    const rate = { delayMs: 0, jitterMs: 0, bytesPerSecond: 100_000 };
    await cluster.inject({ kind: 'slow', links, ...rate });
    const sendScript = `head -c 100000 /dev/zero | socat -t 30 - TCP:${await fetchEchoAddress('w1')}:7 | wc -c`;
    const echoedBytes = await sh('n1', sendScript);
    const shapingStats = await sh('n1', 'tc -s class show dev eth0');
    await cluster.heal();

    expect(echoedBytes).toBe('100000');
    expect(Number(/Sent (\d+) bytes/.exec(shapingStats)?.[1])).toBeGreaterThan(100_000);
  });

  it('a node keeps its subnet after a reboot, even if Docker starts before the cloud-config is applied', async () => {
    const addressBefore = await fetchEchoAddress('w1');
    const bootId = await sh('w1', 'cat /proc/sys/kernel/random/boot_id');
    // Once enabled, docker.service starts before the cloud-config is applied.
    await sh('w1', 'systemctl enable docker.service');

    await cluster.exec('w1', ['systemctl', 'reboot']).catch(() => undefined);
    await pollNodes('w1 and its Docker daemon to come back', async () => {
      // The boot ID changes before the Docker socket accepts connections, so check both.
      const script = 'cat /proc/sys/kernel/random/boot_id && docker version >/dev/null';
      const currentBootId = await sh('w1', script).catch(() => bootId);
      return currentBootId === bootId ? undefined : true;
    });

    await waitUntilReachable();
    expect((await fetchEchoAddress('w1')).split('.', 3)).toEqual(addressBefore.split('.', 3));
    expect(await sh('w1', 'journalctl -b -q -o cat -u docker.service')).not.toContain('Stopping');
  });

  it('flanneld waits until the network config exists, then applies its subnet and backend', async () => {
    await using client = await createClient(cluster, ['n1']);
    const oldSubnet = (await fetchEchoAddress('w1')).split('.', 3).join('.');
    await client.keys.delete(networkConfigKey);
    await Promise.all(
      ['n1', 'w1'].map((node) => sh(node, `rm ${dropInPath} && systemctl daemon-reload`)),
    );
    // The restart must complete even though the network config is missing, as a boot would.
    await sh('w1', 'docker stop echo && rm /run/flannel/subnet.env && systemctl restart flanneld');
    await waitForFlanneld(cluster, 'w1', /^active: waiting for the network configuration/);
    const foreignLease = '{"PublicIP":"10.255.0.1","BackendType":"vxlan"}';
    await client.keys.set(`/coreos.com/network/subnets/${oldSubnet}.0-24`, foreignLease);
    await client.keys.set(networkConfigKey, '{"Network":"10.1.0.0/16","Backend":{"Type":"vxlan"}}');
    await sh('n1', 'systemctl restart flanneld');

    const script = `. /run/flannel/subnet.env; ip -4 -o address show dev docker0 | grep -F " $FLANNEL_SUBNET "`;
    await pollNodes('Docker to use the new subnet', () => sh('w1', script).catch(() => undefined));
    await sh('w1', 'docker start echo');
    await waitUntilReachable();

    expect(await fetchEchoAddress('w1')).not.toContain(`${oldSubnet}.`);
    expect(await sh('n1', `ip route get ${await fetchEchoAddress('w1')}`)).toContain(
      'dev flannel.1',
    );
    // Link faults also affect vxlan packets.
    await expectPartitionBlocksTraffic();
    await expectDelayAffectsTraffic();
  });

  it('resetting the link between nodes also resets connections between containers', async () => {
    const target = `TCP:${await fetchEchoAddress('w1')}:7`;
    // Pass `-d`, because socat logs a connection reset only as a warning.
    await sh('n1', `docker run -d --name held socat /usr/bin/socat -d ${target} PIPE`);
    const script = 'docker inspect -f "{{.State.Pid}}" held | xargs -I% nsenter -t % -n ss -Htn';
    await pollNodes(
      'the connection',
      async () => (await sh('n1', script)).startsWith('ESTAB') || undefined,
      30_000,
    );

    await cluster.inject({ kind: 'reset', links: [{ from: 'n1', to: 'w1' }] });

    expect(await sh('n1', 'docker wait held && docker logs held 2>&1')).toMatch(/reset|abort/i);
  });

  it('a `refuse` fault refuses connections that arrive through vxlan', async () => {
    const script = `socat /dev/null TCP:${await fetchEchoAddress('w1')}:7,connect-timeout=20 2>&1 || true`;

    await cluster.refuse('n1', 'w1');
    const output = await sh('n1', script);
    await cluster.heal();

    expect(output).toContain('Connection refused');
    expect(await sh('n1', script)).toBe('');
  });

  it('a new subnet does not stop containers that run outside its network', async () => {
    const joinScript = `echo FLANNEL_NETWORK=10.0.0.0/16 FLANNEL_SUBNET=10.0.1.1/24 >/run/other.env
      FLANNELD_SUBNET_FILE=/run/other.env /usr/lib/corral/renew-engine`;
    const readDockerPid = (): Promise<string> => sh('n1', 'systemctl show -p MainPID docker');
    const pid = await readDockerPid();

    expect(await sh('n1', joinScript)).toContain('systemctl restart docker');
    expect(await readDockerPid()).toBe(pid);
  });
});

const processTest = test.extend('spec', {
  runtime: 'process',
  central: 1,
  failover: 'quick',
  cloudConfigs: { central: { file, text: text.replace('host-gw', 'alloc') } },
});

processTest.runIf(canBoot('process') && allowsUserNamespaces('flanneld on process nodes'))(
  "flanneld on the process runtime leases a subnet but does not change the host's routes",
  async ({ cluster }) => {
    await waitForFlanneld(cluster, 'n1', /^active/);
    const { stdout: subnet } = await cluster.exec('n1', ['cat', '/run/flannel/subnet.env']);
    await using client = await createClient(cluster);
    await client.keys.set(
      networkConfigKey,
      '{"Network":"10.1.0.0/16","Backend":{"Type":"host-gw"}}',
    );
    const restartScript = `rm ${dropInPath} && systemctl --no-block restart flanneld.service`;
    await cluster.exec('n1', restartScript);

    expect(subnet).toMatch(/^FLANNEL_SUBNET=10\.1\.\d+\.1\/24$/m);
    await waitForFlanneld(cluster, 'n1', /^active: .*this node shares the network of the host/);
  },
);
