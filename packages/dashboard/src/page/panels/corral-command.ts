// Formats the `corral` commands that the panels suggest, addressed to this cluster.
import { nameFlag } from '@corral/cluster/status';
import { clusterState } from '../common/state.js';

/**
 * Returns `corral COMMAND -n NAME REST`. The name comes first because `rest` may be arguments for
 * another program.
 */
export function formatCorralCommand(command: string, rest: string): string {
  return `corral ${command}${nameFlag(clusterState.value?.status.name ?? 'default')} ${rest}`;
}
