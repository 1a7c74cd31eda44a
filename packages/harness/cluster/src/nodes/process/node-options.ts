// The dependencies and callbacks of a process node.
import type { Clock, Logger } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type { NamespaceSupport } from './sandbox/node-sandbox.js';
import type { LinkedService } from './links/links.js';
import type { ProgramPaths } from '../../model/installation/installation.js';

export type ProcessNodeOptions = {
  readonly plan: ClusterPlan;
  readonly node: NodePlan;
  readonly nodes: () => readonly NodePlan[];
  readonly namespaceSupport: NamespaceSupport;
  /** Set to false in tests to disable overlay file systems. */
  readonly overlays?: boolean;
  readonly root: string;
  readonly logDir: string;
  readonly clusterDir: string;
  readonly programs: ProgramPaths;
  readonly programsFingerprint: () => string;
  readonly storeBuildId: () => string | undefined;
  readonly nodeBinary: string;
  readonly hostPath: string;
  /** Returns the host:port of the discovery proxy. */
  readonly discoveryProxy: () => string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a program on the node requests a reboot or a power-off. */
  readonly onShutdown: () => void;
  /** Called with the node's new plan when its etcd is found to be reconfigured. Never rejects. */
  readonly onStoreChange: (node: NodePlan) => Promise<void>;
  /** Called when a service that other nodes connect to becomes available or stops. */
  readonly onServing: (service: LinkedService, isUp: boolean) => Promise<void>;
};
