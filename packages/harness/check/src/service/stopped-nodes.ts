// Says which faults end the processes of a service.
import type { FaultSpec } from '../faults.js';

/** Lists the nodes on which the fault ends one unit's processes, or all processes. */
export function listStoppedNodes(spec: FaultSpec): readonly string[] {
  const endsProcesses = ['kill', 'stop', 'power-loss', 'corrupt', 'ip-change'].includes(spec.kind);
  return endsProcesses && 'node' in spec ? spec.node.split(',') : [];
}
