// The parts of a `Controller` on which scaling.ts and rollouts.ts work.
import type { InspectorRelays } from '../dev/inspector-relays.js';
import type { FaultManager } from './faults.js';
import type { UpgradeManager } from '../upgrade/upgrade-manager.js';
import type { NodeSet } from './node-set.js';
import type { NodeSetOptions } from './node-set.js';
import type { NodeLifecycle } from './node-lifecycle.js';
import type { ChangeQueue } from './change-queue.js';

export type ControllerParts = {
  readonly options: NodeSetOptions;
  readonly nodes: NodeSet;
  readonly lifecycle: NodeLifecycle;
  readonly changes: ChangeQueue;
  readonly faults: FaultManager;
  readonly inspectors: InspectorRelays;
  readonly upgrades: UpgradeManager;
};
