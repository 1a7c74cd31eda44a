// Says which faults end the processes of a service.
import { endsProcesses } from '../engine/schedule.js';
import type { FaultSpec } from '../faults.js';

/** Lists the nodes on which the fault ends one unit's processes, or all processes. */
export function listStoppedNodes(spec: FaultSpec): readonly string[] {
  return endsProcesses(spec) && 'node' in spec ? spec.node.split(',') : [];
}
