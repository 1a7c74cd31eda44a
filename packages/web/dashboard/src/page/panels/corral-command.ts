// Formats the `corral` commands that the panels suggest, including the flag that selects this cluster.
import { nameFlag } from '@corral/cluster/status';
import { clusterState } from '../common/state.js';

/**
 * Returns `corral COMMAND -n NAME REST`. The flag precedes `rest`, because `rest` may be passed on
 * to another program.
 */
export function formatCorralCommand(command: string, rest: string): string {
  return `corral ${command}${nameFlag(clusterState.value?.status.name ?? 'default')} ${rest}`;
}
