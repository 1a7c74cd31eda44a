// Decides whether a fault would miss what it is aimed at, so that a test with that fault would pass without
// having been put to the test. Does no I/O.
import { uncheckedRemedy } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Fault, FaultMiss, FaultReach, LinkFault } from '@corral/check/faults';
import { listClientPeers } from '@corral/check/faults';
import { formatList } from '../events/describe-fault.js';
import { formatDiskRemedy } from './disk-remedy.js';
import { containerNodesRemedy, decideReach, isWrittenBack } from './reach.js';
import type { NodeFacts, ReachFacts } from './reach.js';
import { storeUnit } from '../store-settings/store-unit.js';

type Refusal = { readonly reason: string; readonly remedies: readonly Remedy[] };

/** Returns why the fault must not be injected, or undefined if it reaches something that it is aimed at. */
export function findRefusal(spec: Fault, facts: ReachFacts): Refusal | undefined {
  const reach = decideReach(spec, facts);
  if ('links' in spec) return findLinkRefusal(spec, facts, reach);
  const usesFiles = spec.kind === 'disk' || spec.kind === 'power-loss';
  return usesFiles ? findFileRefusal(spec, facts, reach) : undefined;
}

function findLinkRefusal(
  { links }: LinkFault,
  { nodes }: ReachFacts,
  { reached, missed }: FaultReach,
): Refusal | undefined {
  if (reached.length === 0)
    return {
      reason: `it would reach nothing, because no etcd serves clients on ${formatList(listClientPeers(links))}`,
      remedies: [
        missed.some(({ cause }) => cause === 'published-port')
          ? 'add --published, or published: true in code'
          : 'add --published, after publishing the port of your service with --publish',
      ],
    };
  const bypassing = missed.filter(({ cause }) => cause === 'process-node');
  const unreached = bypassing
    .filter(({ units }) => units.includes(storeUnit))
    .map(({ node }) => node);
  // A unit of the user's own only causes a refusal if the fault is aimed at its node.
  const isAimed = links.every(({ from, to }) => unreached.includes(from) || unreached.includes(to));
  if (
    isAimed ||
    nodes.some(({ name, isReplaced }) => isReplaced === true && unreached.includes(name))
  ) {
    return {
      reason: `${storeUnit} on ${formatList(unreached)} runs a program that connects to the members directly, which only --runtime docker can interrupt`,
      remedies: [containerNodesRemedy],
    };
  }
  if (bypassing.length > 0 && !nodes.some(({ isMember }) => isMember === true)) {
    const units = bypassing.map((miss) => `${formatList(miss.units)} on ${miss.node}`);
    return {
      reason: `it would reach no etcd member, and on process nodes it cannot reach the traffic of your units (${units.join('; ')})`,
      remedies: [containerNodesRemedy],
    };
  }
  return toRefusal(missed.filter(({ cause, units }) => cause === 'old-node' && units.length > 0));
}

function findFileRefusal(
  spec: Fault,
  { nodes, runtime }: ReachFacts,
  { missed }: FaultReach,
): Refusal | undefined {
  if (nodes.some((node) => reachesData(spec, node, missed))) return undefined;
  if (spec.kind === 'power-loss') {
    // For a node without data, a power loss truly is no more than a kill.
    const refusal = toRefusal(missed);
    if (refusal === undefined || nodes.every(({ wasDown }) => wasDown === true)) return refusal;
    return {
      ...refusal,
      remedies: [...refusal.remedies, 'use the fault "kill", which loses no data'],
    };
  }
  if (missed.length > 0) return toRefusal(missed);
  if (nodes.some(({ lacksClientProxy }) => lacksClientProxy !== true)) return undefined;
  return {
    reason: `it would reach no files, because there is neither etcd nor a disk on ${formatList(nodes.map(({ name }) => name))}`,
    remedies: nodes.slice(0, 1).map(({ slot }) => formatDiskRemedy(`${slot}=PATH`, runtime)),
  };
}

/** Whether the fault reaches a member's files, or a disk on which a program of the node can keep files. */
function reachesData(spec: Fault, node: NodeFacts, missed: readonly FaultMiss[]): boolean {
  const { coverage, isMember = false, programs } = node;
  if (isMember && coverage?.store === 'simulated') return true;
  if (coverage === undefined || coverage.disks.length === 0 || isWrittenBack(spec, node))
    return false;
  // A container whose only volumes are shared ones keeps its data there.
  if (node.compose !== undefined)
    return (
      Object.keys(node.compose.diskPaths).length > 0 ||
      !missed.some((miss) => miss.node === node.name && miss.cause === 'shared-volume')
    );
  return (
    (isMember && coverage.store === 'disk') ||
    programs.length === 0 ||
    programs.some(({ mountsNoDisk }) => mountsNoDisk !== true)
  );
}

function toRefusal(misses: readonly FaultMiss[]): Refusal | undefined {
  const [first] = misses;
  return first && { reason: first.message, remedies: [uncheckedRemedy(first.remedy)] };
}
