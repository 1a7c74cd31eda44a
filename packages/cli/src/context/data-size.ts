// Measures all the data that the removal of a cluster or a node deletes.
import type { Cluster, NodeStatus } from '@corral/cluster';
import { measureRuntimeData } from '@corral/cluster';
import { errorMessage, notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type { Context } from './context.js';
import { diskUsage } from './disk-usage.js';

/** Returns the bytes of the cluster, or of `node`, on the host and in Docker, or the reason why they are unknown. */
export async function measureData(
  { home }: Context,
  cluster: Cluster,
  node?: Pick<NodeStatus, 'name' | 'root'>,
): Promise<Observation<number>> {
  const dir = node === undefined ? cluster.folder : node.root;
  try {
    const runtimeBytes = await measureRuntimeData(home, cluster.name, node?.name);
    return observed(runtimeBytes + (dir === null ? 0 : await diskUsage(dir)));
  } catch (error) {
    return notObserved(errorMessage(error));
  }
}
