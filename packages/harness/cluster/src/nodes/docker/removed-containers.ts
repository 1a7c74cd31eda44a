// Prepares the start of a cluster whose containers were removed. The daemon then creates them again.
import type { Engine } from '@corral/images/engine';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { formatNodeList } from '../../model/status/node-names.js';
import { isCentral } from '../../model/status/status.js';
import { findDataLoss } from './container/node-volumes.js';
import { listContainerNodes } from './engine/cluster-resources.js';
import { resourceName } from './engine/labels.js';
import type { ClusterKey } from './engine/labels.js';
import { removeContainer } from './engine/removal.js';

/** Calls `requireImage` if a container must be created. Returns a warning if the user may have lost files. */
export async function prepareReplacements(
  engine: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
  requireImage: () => Promise<unknown>,
): Promise<string | undefined> {
  const present = await listContainerNodes(engine, key);
  const replaced: NodePlan[] = [];
  for (const node of plan.nodes.filter(({ name }) => !present.includes(name)))
    if ((await findDataLoss(engine, { key, plan, node })) === undefined) replaced.push(node);
  const hasDiscovery = present.includes(undefined);
  // `docker system prune --all` also removes the node image.
  if (replaced.length > 0 || !hasDiscovery) await requireImage();
  if (replaced.length === 0) return undefined;
  if (plan.compose === undefined) {
    const names = formatNodeList(replaced.map(({ name }) => name));
    const keptDir = plan.hasStateVolumes === true ? '/var/lib' : '/var/lib/docker';
    return `replacing the removed containers of ${names}: ${keptDir} and any disks are kept, and the other files are those of a new node`;
  }
  // Without a state volume, the member starts empty, and must not find its earlier registration.
  if (plan.hasStateVolumes !== true && replaced.some(isCentral))
    await removeContainer(engine, resourceName(key, 'discovery'));
  return undefined;
}
