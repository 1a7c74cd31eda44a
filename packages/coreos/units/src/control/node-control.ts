// The interface for managing the units, unit files and logs of a node without systemd. The
// supervisor uses it in-process, and the node's programs reach it over a socket.
import type { UnitFiles } from '../files/unit-file-commands.js';
import type { UnitManager } from '../manager/unit-manager.js';
import type { UnitLogs } from './unit-logs.js';

export type NodeControl = {
  readonly units: UnitManager;
  readonly files: UnitFiles;
  readonly logs: UnitLogs;
  readonly power: NodePower;
};

/**
 * Reboots or powers off the node. Both methods resolve as soon as the shutdown starts, because the
 * caller runs on the node and will not see it finish.
 */
export interface NodePower {
  reboot(): Promise<void>;
  turnOff(): Promise<void>;
}
