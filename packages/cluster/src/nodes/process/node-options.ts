// The dependencies and callbacks of a process node.
import type { Clock, Logger } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { Refusals } from './inside/node-holder.js';
import type { Dialled } from './links/links.js';
import type { OwnPrograms } from '../../model/programs/installation.js';

export type ProcessNodeOptions = {
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  /** Returns the cluster's current nodes. */
  readonly nodes: () => readonly NodePlan[];
  readonly refusals: Refusals;
  /** Set to false in tests to disable overlay file systems. */
  readonly overlays?: boolean;
  readonly root: string;
  readonly logFolder: string;
  readonly clusterFolder: string;
  readonly programs: OwnPrograms;
  readonly stateOfPrograms: () => string;
  /** Returns the ID of the installed build of the store. */
  readonly codeOfStore: () => string | undefined;
  readonly nodeBinary: string;
  readonly machinePath: string;
  /** Returns the host:port of the discovery proxy. */
  readonly discoveryProxy: () => string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when one of the node's programs reboots it or powers it off. */
  readonly onOrder: () => void;
  /** Called when a service that other nodes connect to becomes available or stops. */
  readonly onServing: (service: Dialled, isUp: boolean) => Promise<void>;
};
