// Extends a power loss to the Compose containers that share written files with its targets, as on one host.
import { getAffectedNodes } from '@corral/check/faults';
import type { FaultSpec } from '@corral/check/faults';
import { addSharingNodes } from '../../model/plan/compose-data.js';
import type { NodeSet } from './node-set.js';

/** Returns any other fault as it is. A node that is already down is not added, so that healing does not start it. */
export async function widenPowerLoss(
  spec: FaultSpec,
  nodes: Pick<NodeSet, 'list' | 'getHandle'>,
): Promise<FaultSpec> {
  if (spec.kind !== 'power-loss') return spec;
  const sharing = nodes
    .list()
    .filter(({ plan }) => plan.compose?.sharedDiskPaths !== undefined)
    .map(async (handle) => {
      const { state } = await handle.inspect({ units: false, fresh: true });
      return state === 'running' || state === 'paused' ? [handle.plan] : [];
    });
  const names = await addSharingNodes(
    getAffectedNodes(spec),
    (await Promise.all(sharing)).flat(),
    async (name, paths) => (await nodes.getHandle(name).machine?.listWritten?.(paths)) ?? [],
  );
  return { ...spec, node: names.join(',') };
}
