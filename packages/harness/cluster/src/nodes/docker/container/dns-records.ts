// Generates the records that a node's DNS forwarder serves itself: the names of all nodes, and that of
// the host. The container engine resolves a node only while its container runs. `resolver` in
// docker/node has the same paths. Does no I/O. (dnsmasq(8))
import type { NetworkInterfaceInfo } from 'node:os';
import { clusterNetwork, hostAlias } from '../../../model/plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ArchiveFile } from '../archive/tar.js';

type HostInterfaces = NodeJS.Dict<
  readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>[]
>;

/** Fails if the forwarder is not running. That is harmless, because it reads the files when it starts. */
export const reloadDnsScript = 'pkill -HUP -F /run/corral-dns/pid -x dnsmasq';

export function dnsFiles(plan: ClusterPlan, interfaces: HostInterfaces): readonly ArchiveFile[] {
  const hostAddress = findHostAddress(plan, interfaces);
  const records = [
    ...listNodeRecords(plan.nodes),
    ...(hostAddress === undefined ? [] : [{ address: hostAddress, names: [hostAlias] }]),
  ];
  const hosts = records.map(({ address, names }) => `${address} ${names.join(' ')}\n`);
  // The first line keeps other query types, such as AAAA, from waiting for the host's name servers.
  // The second line still forwards subdomains, so that a node named `dev` does not hide `go.dev`.
  const servers = records
    .flatMap(({ names }) => names)
    .map((name) => `server=/${name}/\nserver=/*.${name}/#\n`);
  return [
    { path: '/etc/corral/dns-hosts', text: hosts.join('') },
    { path: '/etc/corral/dns-servers', text: servers.join('') },
  ];
}

/** A reverse lookup returns the first name of a record. */
export function listNodeRecords(
  nodes: readonly NodePlan[],
): readonly { readonly address: string; readonly names: readonly string[] }[] {
  return nodes.map(({ address, hostname, name }) => ({
    address,
    names: [...new Set([hostname, name])],
  }));
}

/** Returns the address at which nodes reach the host, or undefined to leave the name to the engine. */
function findHostAddress(plan: ClusterPlan, interfaces: HostInterfaces): string | undefined {
  // The gateway is the virtual machine, and only the engine knows the address of the host.
  if (plan.isEngineInVm === true) return undefined;
  if (plan.isEngineRootless !== true) return clusterNetwork(plan).gateway;
  // A rootless engine has its gateways in its own network namespace, where they can also hide the
  // addresses of the host's Docker bridges.
  return Object.entries(interfaces)
    .filter(([name]) => !/^(docker|br-)/.test(name))
    .flatMap(([, addresses = []]) => addresses)
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
}
