// A container's control ports, which tell Corral's own connections to etcd from those of other programs on the
// host. Where the host can reach the nodes' addresses, clients connect to the URLs that the members advertise,
// and bypass the client proxies. The node must then apply faults on `client` itself, but sees all of the host's
// connections come from the network's gateway. So Corral's connections, and those of its proxies, arrive at a
// control port, which the node redirects to etcd and exempts from these faults. Does no I/O.
import type { NodePlan } from './cluster-plan.js';

/** This is above Linux's range of ephemeral ports. */
const firstControlPort = 64_790;

export function planControlPorts(clientPorts: readonly number[]): Pick<NodePlan, 'controlPorts'> {
  const entries = clientPorts.map((port, i) => [port, firstControlPort + i] as const);
  return entries.length === 0 ? {} : { controlPorts: Object.fromEntries(entries) };
}

/** Returns the port of the container to which Corral connects in order to reach `port`. */
export function toEntryPort({ controlPorts }: NodePlan, port: number): number {
  return controlPorts?.[port] ?? port;
}

/** Lists the client ports at which the node applies faults on `client` to the host's connections. */
export function listFaultedPorts({ controlPorts = {} }: NodePlan): readonly number[] {
  return Object.keys(controlPorts).map(Number);
}
