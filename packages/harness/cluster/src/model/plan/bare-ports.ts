// The ports of a bare cluster, whose members are plain processes that all listen on 127.0.0.1. The
// cluster has one block of ports. Each member gets ten of them: for clients, for peers, for its
// client proxy, and one for the relay from each member.
import type { BarePorts, NodePlan } from './cluster-plan.js';

export const bareHost = '127.0.0.1';
export const bareMembersMax = 7;
const ownPortCount = 3;
const portsPerMember = ownPortCount + bareMembersMax;

/**
 * Returns the discovery service's port. The first port of the cluster's block is skipped, because tests like
 * to listen on round numbers.
 */
export function bareDiscoveryPort(portBlock: number): number {
  return portBlock + 1;
}

export function listBarePorts(portBlock: number): readonly number[] {
  const first = bareDiscoveryPort(portBlock);
  return Array.from({ length: 1 + bareMembersMax * portsPerMember }, (_, i) => first + i);
}

/** Returns the fields of the plan that say where the node with this `number` listens. */
export function planBareNodeAddresses(
  portBlock: number,
  number: number,
): Required<Pick<NodePlan, 'address' | 'barePorts' | 'proxyPorts'>> {
  const client = bareDiscoveryPort(portBlock) + 1 + (number - 1) * portsPerMember;
  return {
    address: bareHost,
    barePorts: { client, peer: client + 1 },
    proxyPorts: { [client]: client + 2 },
  };
}

/** Returns the port of the relay through which the node with the number `source` reaches the peer port of `target`. */
export function bareRelayPort(source: number, target: BarePorts): number {
  return target.client + ownPortCount + source - 1;
}

/**
 * Maps the peer port of every other member to the relay port through which node number `source` reaches that
 * member. Includes members that may be added later.
 */
export function mapPeersToRelays(portBlock: number, source: number): ReadonlyMap<number, number> {
  const peers = Array.from({ length: bareMembersMax }, (_, i) => i + 1)
    .filter((number) => number !== source)
    .map((number) => planBareNodeAddresses(portBlock, number).barePorts);
  return new Map(peers.map((ports) => [ports.peer, bareRelayPort(source, ports)]));
}
