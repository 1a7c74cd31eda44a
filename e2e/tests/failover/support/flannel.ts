// Cloud-configs, leases and traffic checks for the stories that run flannel.
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import type { Cluster } from 'corral/vitest';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runScript } from './machines.js';

export const network = '10.1.0.0/16';

/** Without this route, a packet for a subnet that has no route would leave the cluster. */
export const confineNetworkCommand = `/usr/sbin/ip route add unreachable ${network}`;

/** Shorter than the minute after which flanneld rereads the leases anyway, which would hide a missed change. */
export const pollOptions = { timeout: 45_000, interval: 500 };

export function readExample(path: string): string {
  return readFileSync(join(import.meta.dirname, '../../../../examples', path), 'utf8');
}

/** Returns a cloud-config whose first unit runs `confineNetworkCommand`. */
export function confineNetwork(cloudConfig: string): string {
  const unit = `[Service]\nType=oneshot\nExecStart=${confineNetworkCommand}\n`;
  return cloudConfig.replace('  units:\n', (key) => key + formatUnitEntry('confine.service', unit));
}

/** Formats an entry of a cloud-config's `units` that starts the unit. */
export function formatUnitEntry(name: string, content: string): string {
  return `    - ${JSON.stringify({ name, command: 'start', content })}\n`;
}

/** Returns a one-line Node program that responds to HTTP requests with `prefix` and the host name. */
export function formatWebServer(prefix = ''): string {
  return (
    "process.on('SIGTERM', () => process.exit()); " +
    `require('http').createServer((_, response) => response.end('${prefix}' + require('os').hostname())).listen(80);`
  );
}

/** Returns a unit that runs a Node program in a container, with the host name and the programs of its machine. */
export function formatContainerUnit(container: string, program: string): string {
  return `[Unit]
Requires=docker.service
After=docker.service

[Service]
EnvironmentFile=/etc/environment
ExecStartPre=/bin/sh -c 'cd / && tar -c bin lib* | docker import - machine'
ExecStartPre=-/usr/bin/docker rm --force ${container}
ExecStart=/usr/bin/docker run --rm --name ${container} --hostname %H --volume /usr:/usr:ro \\
  --env COREOS_PRIVATE_IPV4 machine /usr/bin/node -e "${program}"
Restart=always
RestartSec=1
`;
}

/** Returns the subnet in a node's subnet.env, such as `10.1.7.0/24`, or undefined if it has none. */
export async function readSubnet(cluster: Cluster, node: string): Promise<string | undefined> {
  const text = await runScript(cluster, node, 'cat /run/flannel/subnet.env || true');
  return /^FLANNEL_SUBNET=(.*)$/m.exec(text)?.[1]?.replace('.1/24', '.0/24');
}

export function leaseKey(subnet = ''): string {
  return `/coreos.com/network/subnets/${subnet.replace('/', '-')}`;
}

export async function readLease(etcd: EtcdClient, subnet: string | undefined): Promise<EtcdNode> {
  return (await etcd.keys.get(leaseKey(subnet))).node;
}

/** A lease lasts a day, so the stories shorten its TTL to let the time pass. */
export async function shortenLease(
  etcd: EtcdClient,
  subnet: string | undefined,
  ttl: number,
): Promise<void> {
  const { key, value, modifiedIndex: prevIndex } = await readLease(etcd, subnet);
  await etcd.keys.set(key, value, { ttl, prevIndex });
}

/** Asserts that a lease expires, but not within half a day. */
export function expectFullTtl({ key, value = '', ttl }: EtcdNode): void {
  expect(ttl ?? 0, `the lease ${key} of ${value} was not renewed for a full TTL`).toBeGreaterThan(
    12 * 60 * 60,
  );
}

/** Returns the subnets that flanneld has routes to, sorted. */
export async function listRoutedSubnets(cluster: Cluster, node: string): Promise<string[]> {
  const routes = await runScript(cluster, node, 'ip route show proto 168');
  return (routes.match(/^\S+/gm) ?? []).sort();
}
