// The addresses of the client proxies, through which applications on the host (`client` in link
// faults) reach the nodes. Nodes run without privileges, so only a proxy can break such a
// connection. Each proxy listens on its own loopback address with its node's ports, so it needs
// nothing from the stored plan and takes no port from other programs. The proxy is always in the
// path, because an established connection cannot be diverted. Corral itself connects to the nodes
// directly, so it still sees them during such a fault.
import { externalClientOctet } from '@corral/kit';
import { linkAddress } from './addresses.js';
import type { ClusterPlan, NodePlan, PublicPort, RuntimeKind } from './cluster-plan.js';

/** The third octet differs by runtime, because a process cluster and a Docker cluster may have the same number. */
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
 * The port on which a member listens behind a public port. It must differ from the public one,
 * because a port that is bound on one address cannot also be bound on all addresses.
 */
export const portBehindPublicPort = 4001;

/** Returns the URL that a member advertises to clients that connect through a public port. */
export function publicPortUrl({ host, port }: PublicPort): string {
  return `http://${host}:${port}`;
}
