// Doors: the addresses by which programs of this machine, the `client` of faults, reach the stores of nodes.
// Nodes listen without privileges, so only something in between can break such a connection. A door stands at a
// loopback address of its own, with the ports of its node: that takes nothing from a stored plan and nothing from
// other programs. It is always in between, since a connection that is there cannot be diverted. Corral asks the
// nodes themselves, and so sees them during such a fault.
import { externalClientOctet } from '@corral/kit';
import { linkAddress } from './addresses.js';
import type { ClusterPlan, NodePlan, OpenDoor, RuntimeKind } from './cluster-plan.js';

/** Clusters of both kinds may have the same number. */
const numbers: Readonly<Record<RuntimeKind, number>> = {
  process: externalClientOctet,
  docker: externalClientOctet + 1,
};

export function doorAddress(
  { runtime, number }: Pick<ClusterPlan, 'runtime' | 'number'>,
  node: Pick<NodePlan, 'number'>,
): string {
  return linkAddress(number, numbers[runtime], node.number);
}

/** A port that is taken at one address cannot be had at all of them. */
export const portBehindOpenDoor = 4001;

/** The address that a member tells clients who come by an open door. */
export function openDoorUrl({ host, port }: OpenDoor): string {
  return `http://${host}:${port}`;
}
