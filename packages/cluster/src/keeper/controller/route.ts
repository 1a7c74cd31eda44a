// Which member a client of `--port` gets. Pure.
import type { FaultRecord } from '@corral/trials';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { urlsForClients } from '../../model/status/targets.js';

/**
 * Best first. A paused or isolated member still accepts connections, so those with faults come last. Among equals the
 * leader comes first, so that the client feels a fault of the leader.
 */
export function routeOf(
  nodes: readonly Pick<NodeHandle, 'plan' | 'clientUrls' | 'doorUrls'>[],
  faults: readonly FaultRecord[],
  leader: string | null,
): readonly string[] {
  const rankOf = (name: string): number =>
    faults.reduce((sum, fault) => sum + harmOf(fault, name), name === leader ? 0 : 0.5);
  return nodes
    .filter(({ plan }) => plan.role === 'central')
    .toSorted((a, b) => rankOf(a.plan.name) - rankOf(b.plan.name))
    .flatMap((node) => urlsForClients(node).slice(0, 1));
}

/** More than all links of a node together. */
const nodeHarm = 1_000_000;

function harmOf({ spec }: FaultRecord, name: string): number {
  if ('node' in spec) return spec.node === name ? nodeHarm : 0;
  if (!('links' in spec)) return 0;
  return spec.links.filter(({ from, to }) => from === name || to === name).length;
}
