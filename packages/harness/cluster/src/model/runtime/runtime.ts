// The interfaces of a node runtime, whose nodes are processes, containers or in-memory fakes. The
// daemon's `Controller` and `FaultManager` use only these interfaces. Every implementation passes
// test/nodes/runtime.contract.ts.
import type { Duplex, Readable, Writable } from 'node:stream';
import type { MissingObservation, Observation } from '@corral/kit';
import type { DirectedLink } from '@corral/check';
import type { MachineFaultControl } from './machine-faults.js';
import type { RequestFaultInjector } from './request-faults.js';
import type {
  ClusterPlan,
  MountRule,
  NodePlan,
  NodeSettings,
  RuntimeKind,
} from '../plan/cluster-plan.js';
import type { UnitFaultControl } from './unit-faults.js';
import type { ApplicationControl } from './application.js';
import type { Capacity } from './capacity.js';

export type NodeState = 'running' | 'killed' | 'paused' | 'stopped';

export type ContainerHealth = 'starting' | 'healthy' | 'unhealthy';

/** A unit's state in systemd's terms. Skipped and failed units have a `reason`. */
export type NodeUnitInfo = {
  readonly name: string;
  /** systemd's ActiveState (see org.freedesktop.systemd1(5)), or `skipped` if the unit cannot run on this node. */
  readonly state: string;
  /**
   * Refines `state`. `done` means that an inactive oneshot unit has completed, and was not stopped.
   * `restarting` means that an activating service has failed and is being restarted (systemd's
   * auto-restart).
   */
  readonly detail?: 'done' | 'restarting' | undefined;
  readonly reason?: string | undefined;
  /** How often Restart= has restarted the service since it was last started on request (systemd's NRestarts). */
  readonly restarts?: number;
  /** The duration of the current run. Set only for a running service that has restarted. */
  readonly uptimeMs?: number;
  /** Set for a service that is active only because of RemainAfterExit=. */
  readonly hasExited?: boolean;
  /** Set for a fleet unit with Global=true. Only container nodes report it. */
  readonly isGlobal?: boolean;
  /** Set for a Compose service. `state` is Docker's or `completed`, and only a running container has a `health`. */
  readonly container?: {
    readonly state: string;
    readonly exitCode: number;
    readonly health?: ContainerHealth;
  };
  /** Warnings about settings in the unit's files that have no effect. */
  readonly warnings?: readonly string[];
};

/** What a runtime knows about a node without querying its etcd. */
export type NodeInfo = {
  readonly state: NodeState;
  /**
   * The PID of etcd, or of the unit in `pidOf`, as seen from inside the node. Null if that process
   * is not running.
   */
  readonly pid: number | null;
  readonly container: string | null;
  /** Set if the node had a container, which no longer exists, and some of its data was lost with it. */
  readonly isGone?: true;
  /** The image that the node's container was created from. */
  readonly image?: string | undefined;
  readonly root: string | null;
  /** The hash of the installed code that the node's etcd started with, or of the code in its image. */
  readonly code?: string | undefined;
  readonly units: readonly NodeUnitInfo[];
  /** Set if the last query for the units failed. `units` is then outdated or empty. */
  readonly missingUnits?: MissingObservation | undefined;
  /** Warnings from the node's last start, such as the parts of the cloud-config that could not be applied. */
  readonly warnings?: readonly string[];
};

export type InspectOptions = {
  readonly units: boolean;
  /** Bypasses any recently cached result. */
  readonly fresh?: boolean;
  /** The unit whose main process is reported as `pid`. */
  readonly pidOf?: string;
  /**
   * Allows cached results: the unit states that the node last reported, however old they are, and a node state
   * that is up to 1 s old.
   */
  readonly asTold?: boolean;
};

export type NodeStartOptions = {
  /**
   * Set if the node is started only to end an outage. It then does not pick up a changed cloud-config, or
   * newer builds of the images from `--load-image`.
   */
  readonly isHealing?: boolean;
};

export type NodeStopResult = {
  /** The units that were killed because they exceeded their stop timeout. */
  readonly killedUnits: readonly string[];
  /** Whether the entire node was killed before it had finished stopping. */
  readonly isKilled: boolean;
};

export const cleanStop: NodeStopResult = { killedUnits: [], isKilled: false };

/** The listeners to which applications on the host connect. */
export interface ClientListeners {
  /**
   * Whether an application has sent data through a listener. Also true if applications can bypass
   * the listeners, since their use is then unknown.
   */
  isUsed(): Promise<boolean>;
  /**
   * Listens on these ports of localhost, and forwards connections to the members. `route` returns
   * their URLs, best first. Throws ClusterError E_PORT_TAKEN.
   */
  servePorts(ports: readonly number[], route: () => readonly string[]): Promise<void>;
}

/** Lets the host connect to the Node.js inspectors of a node's programs, or of the discovery service. */
export interface InspectorAccess {
  /** The loopback address on which the program is to open its inspector. */
  readonly host: string;
  /** Connects the streams to the inspector on `port`, by default etcd's. Settles when that connection has closed. */
  forward(input: Readable, output: Writable, port?: number): Promise<void>;
}

/** Controls one node. Each method resolves when its action is complete, not when it has merely been requested. */
export interface NodeHandle {
  /** Whether link faults miss the program in the etcd unit. Absent if they reach every program. */
  bypassesLinks?(): Promise<boolean>;
  readonly cluster: string;
  /**
   * The node's current plan. When etcd is reconfigured, `observedRole` and `observedSettings` change, and so
   * do the URLs below.
   */
  readonly plan: NodePlan;
  /** The client URLs, as reached from the host. Empty if the node does not run etcd. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /**
   * The URLs of the node's client proxy, for applications on the host. Faults can break connections
   * to them. See plan/client-proxy-addresses.ts.
   */
  readonly doorUrls: readonly string[];
  /**
   * A directory on the host, created on demand. A file NAME.mjs in it replaces Corral's program
   * NAME (etcd2, etcdctl and so on) on this node, from that program's next start. `corral dev`
   * writes to it.
   */
  readonly devDir: string;
  /** Injects disk, power and clock faults. Absent if the runtime does not support them. */
  readonly machine?: MachineFaultControl;
  /** Resets the user's programs and disks. Absent if the runtime does not support `--disk`. */
  readonly application?: ApplicationControl;
  /** Kills or pauses single units. Absent if the node has no units. */
  readonly unitFaults?: UnitFaultControl;
  /** Connects a debugger to the node's programs. Absent if the node has no loopback address of its own. */
  readonly inspectorAccess?: InspectorAccess;
  /** Resolves once a start has loaded the images of `plan.loadImage`. Absent if nodes have no Docker. */
  readonly imagesLoaded?: Promise<void>;
  readonly isLoadingImages?: boolean;
  /** Makes a change in `devDir` visible to the node. Absent if the node always reads that directory itself. */
  syncDevDir?(): Promise<void>;
  /** Runs a shell script as root on the node. Only container nodes have this method. */
  run?(script: string): Promise<{ readonly stdout: string }>;
  /**
   * Applies the cloud-config and boots the node, or resumes it if it is paused. Resolves when etcd
   * is serving, or when the boot is done if the config does not start etcd. Throws ClusterError
   * E_FAILED with the end of the log.
   */
  start(options?: NodeStartOptions): Promise<void>;
  /** Stops the node gracefully, giving each unit its stop timeout. A paused node is resumed first. */
  stop(): Promise<NodeStopResult>;
  /**
   * Does the first part of `stop`, which must follow. Any unit may be a client of etcd, so only etcd and the
   * units that it depends on keep running. Absent if the node has no units.
   */
  stopStoreClients?(): Promise<NodeStopResult>;
  /** Lists the units that are still stopping. The list is empty if the node does not report them. */
  listStoppingUnits(): Promise<readonly string[]>;
  /**
   * Stops the node gracefully and boots it with a new boot ID, using the cloud-config from its last
   * start. A node that is down is only started. Calls `onStopped` between the stop and the boot.
   * Resolves and throws as `start` does.
   */
  reboot(onStopped?: (result: NodeStopResult) => void): Promise<void>;
  /** Sends SIGKILL to all processes of the node, which stays down until it is started. */
  kill(): Promise<void>;
  /** Sends SIGSTOP to all processes of the node. */
  pause(): Promise<void>;
  /**
   * Switches a node that is down to another image, keeping all its files outside /usr. Absent if
   * the node has no image.
   */
  useImage?(image: string): Promise<void>;
  /**
   * Whether the node has booted since Corral's programs were last installed or built. Absent if the
   * programs come from the node's image.
   * Calls that share a `cache` read the installation only once.
   */
  runsInstalledCode?(cache?: { fingerprint?: string }): boolean;
  /**
   * Updates the settings in the node's `plan`. Each unit gets the new settings at its next start. The node
   * must not be paused. Absent if the node has no units.
   */
  applySettings?(settings: NodeSettings): Promise<void>;
  /** Atomically replaces a file on the running node. */
  replaceFile(path: string, text: string): Promise<void>;
  /**
   * Restarts one unit, and resolves when it is active again. Repeated restarts are not
   * rate-limited. With `kill`, the unit is stopped with SIGKILL. Throws ClusterError E_FAILED, with
   * the end of the unit's log, if the node is not running, has no such unit, or the unit does not
   * come up.
   */
  restartUnit(unit: string, stopMode?: 'stop' | 'kill'): Promise<void>;
  /**
   * Returns the node's state. With `units: false`, which suits frequent polling, the runtime may
   * omit the units and the PID.
   */
  inspect(options?: InspectOptions): Promise<NodeInfo>;
  /**
   * Lists the mounts in which the running node still sees a source that the host has replaced.
   * Without `isThorough`, the call is cheap enough to poll, but may miss a recent replacement.
   */
  listReplacedMounts?(isThorough: boolean): Promise<Observation<readonly MountRule[]>>;
  /** Returns the last lines of a unit's log, oldest first. The unit defaults to etcd. */
  lastLogLines(count: number, unit?: string): Promise<readonly string[]>;
}

export type LinkRule = {
  /** On a cut link, data and connection closes are held back, and delivered after the link heals. */
  readonly cut: boolean;
  /** New connections are refused. */
  readonly refuse: boolean;
  readonly delayMs: number;
  /** The upper bound of a random delay that is added to `delayMs`. It never reorders data. */
  readonly jitterMs: number;
  /** The link's bandwidth limit. Undefined means unlimited. */
  readonly bytesPerSecond: number | undefined;
  /** The fraction of packets that is dropped, from 0 to 1. */
  readonly lossRatio: number;
};

/** A link endpoint that stands for the host programs that connect to a node's published ports (`--publish`). */
export const publishedEndpoint = 'client:published';

export function isPublishedLink({ from, to }: DirectedLink): boolean {
  return from === publishedEndpoint || to === publishedEndpoint;
}

/**
 * The relays that forward the ports from `--publish`. They support every part of a `LinkRule` except packet
 * loss.
 */
export interface PublishedRelays {
  setRule(link: DirectedLink, rule: LinkRule): Promise<void>;
  reset(link: DirectedLink): void;
  /** See `NodeRuntime.holdCloses`. */
  holdCloses(node: string, isHeld: boolean): void;
}

export const healthyLinkRule: LinkRule = {
  cut: false,
  refuse: false,
  delayMs: 0,
  jitterMs: 0,
  bytesPerSecond: undefined,
  lossRatio: 0,
};

export type LinkProbe = 'passes' | 'silent' | 'refused';

/** The cluster's discovery service. Its tokens and registrations survive a restart. */
export interface DiscoveryHandle {
  /** The base URL, without a token. Undefined while the service is stopped. */
  readonly url: string | undefined;
  /** Like `NodeHandle.devDir`. Undefined if the service's code cannot be changed. */
  readonly devDir?: string | undefined;
  readonly inspectorAccess?: InspectorAccess | undefined;
  /**
   * Whether nodes may start before the service responds. They already know its address, and retry
   * until it is up.
   */
  readonly canStartAfterNodes: boolean;
  /** Sets the `--set` options for the next start. Throws ClusterError E_FAILED if the service cannot take any. */
  setOptions?(options: ClusterPlan['discoveryOptions']): Promise<void>;
  /** Whether the service is not running. Absent if only Corral can stop it. */
  needsStart?(): Promise<boolean>;
  /** Does the part of `start` that must precede the nodes' start. */
  prepare?(): Promise<void>;
  /** Resolves when the service responds. With `waitsForDebugger`, resolves once its process runs. */
  start(options?: { readonly waitsForDebugger?: boolean }): Promise<void>;
  stop(): Promise<void>;
}

/** Limits how many nodes start at once, by delaying the call of `start` until `node` may start. */
export type PaceStart = (node: NodePlan, start: () => Promise<void>) => Promise<void>;

/** The nodes of one cluster and the links between them. */
export interface NodeRuntime {
  readonly kind: RuntimeKind;
  readonly discovery: DiscoveryHandle;
  readonly requests: RequestFaultInjector;
  readonly clients?: ClientListeners;
  /** Returns notes for the user about node features that the host is known not to support. */
  notes?(): readonly string[];
  /** Describes the machine that runs the nodes. */
  readCapacity?(): Promise<Capacity>;
  /**
   * Completes the plan of a node that is being added, with values that the runtime chooses, such as
   * published ports.
   */
  allocate(node: NodePlan): Promise<NodePlan>;
  /**
   * Takes the plan's addresses before the first boot binds a port. Throws a ClusterError for `findTakenAddresses`
   * if they are no longer free. Absent if the provider has reserved them.
   */
  claimAddresses?(): Promise<void>;
  /** Creates the handle of a node, without starting the node. */
  create(node: NodePlan): NodeHandle;
  /** Stops a node and deletes all its resources. */
  remove(node: NodeHandle): Promise<void>;
  /** Applies a plan whose nodes have changed, so that every pair of nodes has a link. */
  setPlan(plan: ClusterPlan): Promise<void>;
  /** Whether a container of the user has joined the cluster's network. */
  hasClientContainers?(): Promise<boolean>;
  /** Connects to a TCP port of a node. Returns undefined if the host can reach the node's address itself. */
  openTunnel?(node: NodePlan, port: number): Duplex | undefined;
  /**
   * Registers the relays to which `setLink` and `resetLink` delegate any link that has `publishedEndpoint` as
   * one end.
   */
  setPublishedRelays?(relays: PublishedRelays): void;
  setLink(link: DirectedLink, rule: LinkRule): Promise<void>;
  /** Resets all connections that use the link. */
  resetLink(link: DirectedLink): Promise<void>;
  /**
   * While `isHeld` is set, the relays do not pass on that a node's connections have closed, as in a power loss.
   * Clearing it resets those connections.
   */
  holdCloses?(node: string, isHeld: boolean): Promise<void>;
  /**
   * Tries to connect over the link, and reports whether the member at the other end responds, stays
   * silent or refuses the connection.
   */
  probeLink(link: DirectedLink): Promise<LinkProbe>;
  /** Registers `pace`, which from now on decides when a node that the runtime restarts by itself may start. */
  paceRestarts?(pace: PaceStart): void;
  /** Calls `onAction` with a node's name when a program on that node reboots it or powers it off. */
  watchPowerActions?(onAction: (node: string) => void): void;
  /**
   * Calls `onChange` with a node's new `plan` when its etcd is found to run in another role or with other settings.
   * That happens at the latest when the node has started, or is inspected with its units.
   */
  watchStores?(onChange: (node: NodePlan) => Promise<void>): void;
  /**
   * Attaches to the nodes that a previous daemon left running. Does nothing if nodes cannot outlive
   * their daemon.
   */
  adopt(): Promise<void>;
  /** Whether `close` can remove running nodes, so that they do not have to be stopped first. */
  readonly canRemoveRunningNodes?: boolean;
  /**
   * Stops the links and the discovery service, after the nodes have been stopped. With `remove`,
   * deletes all resources of the cluster except its directory.
   */
  close(remove: boolean): Promise<void>;
}

/** A deliberate operation on a node, as opposed to a fault. */
export type NodeAction = 'stop' | 'start' | 'restart' | 'reboot';

/** Selects one fault by `id`, all faults that affect `node`, or all faults if both are undefined. */
export type HealTarget = {
  readonly id?: number | undefined;
  readonly node?: string | undefined;
};
