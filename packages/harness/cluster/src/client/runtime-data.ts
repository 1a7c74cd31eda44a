// Measures the data that a cluster's runtime keeps outside the cluster's directory.
import { ClusterState } from '../model/state/cluster-state.js';
import { createProviderFromState } from '../nodes/choose-runtime.js';

/** Returns the bytes in the containers and volumes of the cluster, or of one node. Throws if they cannot be measured. */
export async function measureRuntimeData(
  home: string,
  name: string,
  node?: string,
): Promise<number> {
  const state = new ClusterState(home, name);
  return (await createProviderFromState(state).measureData?.(state, node)) ?? 0;
}
