// Tests what containers on a node can do, and how they and the node resolve names. The tests share
// one node.
import type { Cluster } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { sharedTest } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { canBoot } from '../../support/each-runtime.js';

const spec = { runtime: 'docker', central: 1, workers: 0 } as const;
const it = sharedTest.extend('spec', { scope: 'file' }, spec);
const pollOptions = { timeout: 60_000, interval: 100 };

/** Creates the image `tools` from programs of the node, once. */
const prelude = `cd /tmp
if [ ! -e tools.tar ]; then
  programs=$(which sh cat id sleep getent)
  tar -chf tools.tar --hard-dereference /bin/sh $programs $(ldd $programs | grep -o '/[^ ]*\\.so[^ ]*' | sort -u)
  docker import tools.tar tools >&2
fi`;

async function sh(cluster: Cluster, script: string): Promise<string> {
  const { code, stdout, stderr } = await cluster.exec('n1', ['sh', '-ec', `${prelude}\n${script}`]);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

/** Asks for IPv4 only, because the engine may forward other queries. */
const lookUp = (name: string): string => `getent ahostsv4 ${name}. | sed -n '1s/ .*//p'`;

describe.runIf(canBoot('docker'))('a container node', { timeout: 180_000 }, () => {
  useNodeImage();

  it('runs commands and health checks in a non-root container', async ({ cluster }) => {
    await sh(
      cluster,
      'docker run -d --name app --user 1000 --health-cmd id --health-interval 200ms tools sleep 600',
    );

    expect(await sh(cluster, 'docker exec app id -u')).toBe('1000');
    await expect
      .poll(() => sh(cluster, "docker inspect -f '{{.State.Health.Status}}' app"), pollOptions)
      .toBe('healthy');
    await sh(cluster, 'docker rm -f app');
  });

  it("grants what databases ask for, but not the host's clock or modules", async ({ cluster }) => {
    await sh(cluster, 'docker run --rm --cap-add IPC_LOCK --cap-add SYS_NICE tools id');
    const boundingSet = await sh(
      cluster,
      "capsh --decode=$(awk '/^CapBnd/ { print $2 }' /proc/1/status)",
    );

    expect(boundingSet).toContain('cap_sys_ptrace');
    expect(boundingSet).not.toMatch(/cap_sys_(time|module)/);
  });

  it('builds a Dockerfile with a heredoc', async ({ cluster }) => {
    const script = `printf 'FROM tools\\nRUN <<END\\necho built >/file\\nEND\\n' | docker build -t heredoc - >&2
      docker run --rm heredoc cat /file`;

    expect(await sh(cluster, script)).toBe('built');
  });

  it('loads an image with a zstd layer', async ({ cluster }) => {
    // The frame has a window of 128 KiB, and one raw block of 10,240 bytes. (RFC 8878)
    const script = String.raw`mkdir zstd; cd zstd; echo unpacked >file; tar -cf layer.tar file
      { printf '\050\265\057\375\000\070\001\100\001'; cat layer.tar; } >layer
      printf '{"os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["sha256:%.64s"]}}' "$(sha256sum <layer.tar)" >config
      echo '[{"Config":"config","RepoTags":["zstd:1"],"Layers":["layer"]}]' >manifest.json
      tar -c manifest.json config layer | docker load >&2
      docker export $(docker create zstd:1 none) | tar -xO file`;

    expect(await sh(cluster, script)).toBe('unpacked');
  });

  it('has /bin/ifconfig and the old names of time zones', async ({ cluster }) => {
    expect(await sh(cluster, '/bin/ifconfig eth0')).toContain(
      `inet ${cluster.plan.nodes[0]?.address}`,
    );
    expect(await sh(cluster, 'TZ=US/Pacific date -d @0 +%Z')).toBe('PST');
  });

  it.for(['bridge', 'host', '$(docker network create own)'])(
    'resolves nodes and the host in a container on the network %s',
    async (network, { cluster }) => {
      const address = cluster.plan.nodes[0]?.address;
      const gateway = await sh(cluster, "ip route show default | cut -d ' ' -f 3");
      const query = `getent -s dns hosts n1. ${address} host.docker.internal.`;

      expect(await sh(cluster, `docker run --rm --network ${network} tools ${query} | xargs`)).toBe(
        `${address} n1 ${address} n1 ${gateway} host.docker.internal`,
      );
    },
  );

  it("leaves port 53 and --dns to the user's name server, except for the discovery service", async ({
    cluster,
  }) => {
    const run = `docker run --rm --dns ${cluster.plan.nodes[0]?.address} tools`;
    await sh(
      cluster,
      'dnsmasq --no-resolv --no-hosts --address=/#/192.0.2.1 --pid-file=/tmp/dns.pid',
    );
    onTestFinished(async () => {
      await sh(cluster, 'kill $(cat dns.pid)');
    });

    expect(await sh(cluster, `${run} ${lookUp('db.test')}`)).toBe('192.0.2.1');
    expect(await sh(cluster, `${run} ${lookUp('discovery.etcd.io')}`)).toMatch(/^[\d.]+\.250$/);
  });

  it('keeps the DNS settings of daemon.json', async ({ cluster }) => {
    const script = `echo '{"dns": ["192.0.2.1"], "dns-opts": ["rotate"]}' >/etc/docker/daemon.json
      systemctl restart docker; docker run --rm tools cat /etc/resolv.conf
      rm /etc/docker/daemon.json; systemctl restart docker`;

    expect(await sh(cluster, script)).toMatch(/^nameserver 192\.0\.2\.1$.*^options rotate$/ms);
  });

  it('keeps discovery.etcd.io local without /etc/hosts while the service is down', async ({
    cluster,
  }) => {
    const query = lookUp('discovery.etcd.io');
    const address = await sh(cluster, `echo 127.0.0.1 n1 >/etc/hosts; ${query}`);
    await cluster.inject({ kind: 'discovery' });

    expect(address).toMatch(/^[\d.]+\.250$/);
    for (const command of [
      query,
      `docker run --rm tools ${query}`,
      'dig +short +tcp discovery.etcd.io',
    ])
      expect(await sh(cluster, command), command).toBe(address);
    expect(await sh(cluster, 'dig discovery.etcd.io AAAA')).toMatch(/NOERROR.*ANSWER: 0/s);
    expect(await sh(cluster, 'cat /etc/hosts')).toBe('127.0.0.1 n1');
    await cluster.heal();
  });

  it('gets discovery.etcd.io in /etc/hosts if its image has no DNS forwarder', async ({
    cluster,
  }) => {
    await sh(cluster, 'mv /usr/lib/corral/resolver .; printf "127.0.0.1 n1" >/etc/hosts');
    await cluster.inject({ kind: 'discovery' });

    expect(await sh(cluster, 'mv resolver /usr/lib/corral; cat /etc/hosts')).toMatch(
      /^[\d.]+\.250 discovery\.etcd\.io$/m,
    );
    await cluster.heal();
  });

  it.for(['corral-dns', 'docker'])(
    'resolves names in containers behind an INPUT DROP firewall once %s restarts',
    async (unit, { cluster }) => {
      const rules = String.raw`*filter\n:INPUT DROP\n-A INPUT -i lo -j ACCEPT\n-A INPUT -i eth0 -j ACCEPT\nCOMMIT\n`;
      const script = `printf '${rules}' | iptables-restore
        systemctl reset-failed; systemctl restart ${unit}
        docker run --rm tools ${lookUp('n1')}
        iptables -P INPUT ACCEPT`;

      expect(await sh(cluster, script)).toBe(cluster.plan.nodes[0]?.address);
      expect(await sh(cluster, "iptables-save | grep -c -e '-j NODE-DNS'")).toBe('4');
    },
  );

  it('resolves names behind a firewall that allows outgoing UDP only to port 53', async ({
    cluster,
  }) => {
    const rule = 'OUTPUT -p udp ! --dport 53 -j DROP';
    // Only the engine's resolver knows the name of the node's container.
    const container = (await cluster.status()).nodes[0]?.container?.slice(0, 12) ?? '';
    const script = `iptables -A ${rule}
      dig +short n1
      ${lookUp(container)}
      docker run --rm tools ${lookUp('n1')}
      iptables -D ${rule}`;
    const address = cluster.plan.nodes[0]?.address;

    expect((await sh(cluster, script)).split('\n')).toEqual([address, address, address]);
  });

  it('resolves names after a firewall replaces all rules, and the forwarder restarts', async ({
    cluster,
  }) => {
    const rules = String.raw`*nat\nCOMMIT\n*filter\n-A INPUT -i docker0 -j DROP\nCOMMIT\n`;
    const script = `printf '${rules}' >/var/lib/iptables/rules-save
      systemctl restart iptables-restore corral-dns
      docker run --rm tools ${lookUp('n1')}`;

    expect(await sh(cluster, script)).toBe(cluster.plan.nodes[0]?.address);
  });
});
