// Chooses the member that a connection to a `--port` is forwarded to. Does no I/O.
import type { FaultRecord } from '@corral/check';
import { impairsNode } from '@corral/check/faults';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { urlsForClients } from '../../model/status/targets.js';
import { isCentral } from '../../model/status/status.js';

/**
 * Returns the members' URLs in order of preference. Members with faults come last, because a paused
 * or isolated member still accepts connections. Ties go to the leader, so that a later fault on the
 * leader affects the client.
 */
export function rankEndpoints(
  nodes: readonly Pick<NodeHandle, 'plan' | 'clientUrls' | 'doorUrls'>[],
  faults: readonly FaultRecord[],
  leader: string | null,
): readonly string[] {
  const score = (name: string): number =>
    faults.reduce((sum, fault) => sum + faultPenalty(fault, name), name === leader ? 0 : 0.5);
  return nodes
    .filter(({ plan }) => isCentral(plan))
    .toSorted((a, b) => score(a.plan.name) - score(b.plan.name))
    .flatMap((node) => urlsForClients(node).slice(0, 1));
}

/** A node fault outweighs faults on all of a node's links together. */
const nodeFaultPenalty = 1_000_000;

function faultPenalty({ spec }: FaultRecord, name: string): number {
  if ('node' in spec) return impairsNode(spec, name) ? nodeFaultPenalty : 0;
  if (!('links' in spec)) return 0;
  return spec.links.filter(({ from, to }) => from === name || to === name).length;
}
