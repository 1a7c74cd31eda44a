// Generates the records that a node's DNS forwarder (dnsmasq) serves itself: the names of all nodes and of
// the host. They are needed because the container engine resolves a node's name only while its container
// runs. The `resolver` script in docker/node uses the same file paths. Does no I/O. (dnsmasq(8))
import type { NetworkInterfaceInfo } from 'node:os';
import { clusterNetwork, hostAlias } from '../../../model/plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ArchiveFile } from '../archive/tar.js';

type HostInterfaces = NodeJS.Dict<
  readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>[]
>;

/**
 * A script that makes the DNS forwarder reread its files. It fails if the forwarder is not running. That is
 * harmless, because the forwarder reads the files when it starts.
 *
 * It also empties the ARP cache. A program may just have resolved an address that no node has any more, and
 * its connection attempt would otherwise hang for up to a minute instead of failing within seconds.
 */
export const reloadDnsScript =
  'pkill -HUP -F /run/corral-dns/pid -x dnsmasq && ip neigh flush dev eth0';

export function dnsFiles(plan: ClusterPlan, interfaces: HostInterfaces): readonly ArchiveFile[] {
  const hostAddress = findHostAddress(plan, interfaces);
  const records = [
    ...listNodeRecords(plan.nodes),
    ...(hostAddress === undefined ? [] : [{ address: hostAddress, names: [hostAlias] }]),
  ];
  const hosts = records.map(({ address, names }) => `${address} ${names.join(' ')}\n`);
  // Each name gets two lines of dnsmasq configuration. The first marks the name as local, so that other query
  // types, such as AAAA, do not wait for the host's name servers. The second still forwards the name's
  // subdomains, so that a node named `dev` does not hide `go.dev`.
  const servers = records
    .flatMap(({ names }) => names)
    .map((name) => `server=/${name}/\nserver=/*.${name}/#\n`);
  return [
    { path: '/etc/corral/dns-hosts', text: hosts.join('') },
    { path: '/etc/corral/dns-servers', text: servers.join('') },
  ];
}

/** Returns one DNS record per node. A reverse lookup returns the first name of a record. */
export function listNodeRecords(
  nodes: readonly NodePlan[],
): readonly { readonly address: string; readonly names: readonly string[] }[] {
  return nodes.map(({ address, hostname, name, compose }) => {
    const { aliases = [], networks = [] } = compose ?? {};
    const names = [hostname, name, ...aliases];
    const qualified = networks.flatMap((network) => names.map((other) => `${other}.${network}`));
    return { address, names: [...new Set([...names, ...qualified])] };
  });
}

/** Returns the address at which nodes reach the host, or undefined if the engine must resolve the host's name. */
function findHostAddress(plan: ClusterPlan, interfaces: HostInterfaces): string | undefined {
  // Leave the lookup to the engine if it runs in a virtual machine. The network's gateway is then that machine,
  // and only the engine knows the host's address.
  if (plan.isEngineInVm === true) return undefined;
  if (plan.isEngineRootless !== true) return clusterNetwork(plan).gateway;
  // A rootless engine has its gateways in its own network namespace, so use the address of a host interface.
  // Skip the host's Docker bridges, because the engine's gateways may hide their addresses.
  return Object.entries(interfaces)
    .filter(([name]) => !/^(docker|br-)/.test(name))
    .flatMap(([, addresses = []]) => addresses)
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
}
