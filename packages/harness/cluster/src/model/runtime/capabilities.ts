// What the nodes of each runtime can do, for code that has a plan or a status but no `NodeRuntime`. An
// operation that only some runtimes offer is an optional member of the interfaces in runtime.ts instead.
import type { RuntimeKind } from '../plan/cluster-plan.js';

type RuntimeCapabilities = {
  /** Whether nodes keep running when the daemon exits, so that the next daemon can adopt them. */
  readonly outlivesDaemon: boolean;
  /** Whether nodes run Corral's programs from an image, and not from the host's installation. */
  readonly hasImage: boolean;
  /** Whether a node's root is a directory that the host can read and write directly. */
  readonly hasRootOnHost: boolean;
  /**
   * Whether nodes have their own network stacks and a subnet. Otherwise, they use the host's loopback
   * addresses, and share its localhost.
   */
  readonly hasOwnNetwork: boolean;
  /** Whether a fault on a link between nodes also reaches the traffic of the user's programs. */
  readonly linkFaultsReachAllPrograms: boolean;
  /** Whether a node can run a Docker daemon. */
  readonly canRunDocker: boolean;
};

const capabilities: Readonly<Record<RuntimeKind, RuntimeCapabilities>> = {
  process: {
    outlivesDaemon: false,
    hasImage: false,
    hasRootOnHost: true,
    hasOwnNetwork: false,
    linkFaultsReachAllPrograms: false,
    canRunDocker: false,
  },
  docker: {
    outlivesDaemon: true,
    hasImage: true,
    hasRootOnHost: false,
    hasOwnNetwork: true,
    linkFaultsReachAllPrograms: true,
    canRunDocker: true,
  },
};

export function capabilitiesOf({
  runtime,
}: {
  readonly runtime: RuntimeKind;
}): RuntimeCapabilities {
  return capabilities[runtime];
}
