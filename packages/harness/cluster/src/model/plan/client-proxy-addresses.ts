// The addresses of the client proxies. Applications on the host (`client` in link faults) reach the
// nodes through them, because without privileges only a proxy can break those connections.
// Each proxy listens on its own loopback address, with the same ports as its node. It therefore
// needs no entry in the stored plan, and takes no port from other programs. Only Linux has those
// addresses. Elsewhere, and if container nodes advertise their proxies, the proxies share 127.0.0.1,
// at the ports in `NodePlan.proxyPorts`.
// The proxy is used even while no fault is active, because an established connection cannot be
// diverted later. Corral itself connects to the nodes directly, so it can still reach them during a
// fault. Container nodes that advertise their own addresses also need control-ports.ts.
import { externalClientOctet } from '@corral/kit';
import { linkAddress } from './addresses.js';
import type { ClusterPlan, NodePlan, PublicPort, RuntimeKind } from './cluster-plan.js';

/**
 * The third octet of a client proxy's address. It differs by runtime, because a process cluster and a Docker
 * cluster may have the same cluster number.
 */
const octetByRuntime: Readonly<Record<RuntimeKind, number>> = {
  process: externalClientOctet,
  docker: externalClientOctet + 1,
};

export function clientProxyAddress(
  { runtime, number }: Pick<ClusterPlan, 'runtime' | 'number'>,
  node: Pick<NodePlan, 'number'>,
): string {
  return linkAddress(number, octetByRuntime[runtime], node.number);
}

/**
 * The member's own client port when a public port forwards to it. The two must differ, because the
 * public port binds all addresses, including the member's.
 */
export const portBehindPublicPort = 4001;

export function publicPortUrl({ host, port }: PublicPort): string {
  return `http://${host}:${port}`;
}
