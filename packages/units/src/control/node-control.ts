// The control interface that a node without systemd offers its programs, covering units, unit files
// and logs. The supervisor uses it in-process, and the node's programs reach it over a socket.
import type { UnitFiles } from '../files/unit-file-commands.js';
import type { UnitManager } from '../manager/unit-manager.js';
import type { UnitLogs } from './unit-logs.js';

export type NodeControl = {
  readonly units: UnitManager;
  readonly files: UnitFiles;
  readonly logs: UnitLogs;
  readonly power: NodePower;
};

/** Both methods resolve once the shutdown has started, because the caller terminates with the node. */
export interface NodePower {
  reboot(): Promise<void>;
  turnOff(): Promise<void>;
}
