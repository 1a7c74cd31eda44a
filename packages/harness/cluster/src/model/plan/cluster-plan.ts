// The types of a cluster's spec, which is what the user requests, and of its plan, which is stored
// on disk.
import type { ImportSummary } from '@corral/kv-raft/data';
import type { ComposeContainer, ComposePlan, ComposeProject } from './compose-plan.js';
import type { Preset } from './presets.js';

export type Role = 'central' | 'worker';

/** A central node (`n1`) or a worker (`w2`) by its position, even if a `hostname` renames it. */
export type NodeSlot = `n${number}` | `w${number}`;

export type CloudConfigTarget = Role | NodeSlot;

export type CloudConfigFile = {
  /** The name to show in messages. */
  readonly file: string;
  readonly text: string;
  /**
   * The path from which the file is reread when a node starts. Absent if the text did not come from
   * a regular file.
   */
  readonly path?: string;
};

export type ClusterSpec = {
  readonly name: string;
  /** Whether nodes are processes (the default on Linux) or containers (the default elsewhere). */
  readonly runtime?: RuntimeKind;
  /**
   * Makes the process nodes plain etcd processes on ports of 127.0.0.1, which works without Linux. Only for a
   * temporary cluster without cloud-configs. See bare-ports.ts.
   */
  readonly isBare?: boolean | undefined;
  /**
   * The IPv4 range of container nodes, such as `172.29.0.0/23`. From a wider range, the cluster takes
   * a free /23. Defaults to a private range that the host does not use.
   */
  readonly subnet?: string | undefined;
  /**
   * If true, `subnet` must not overlap a network of the host. Set if the subnet comes from a cluster file that
   * the user did not name explicitly.
   */
  readonly isSubnetConfined?: boolean | undefined;
  readonly central: number;
  readonly workers: number;
  /**
   * The cloud-configs by role, or for a single node such as `w2`. A node's own file replaces the file of its
   * role. In an existing cluster, a node keeps its own file until it is given another.
   */
  readonly cloudConfigs: Readonly<Partial<Record<CloudConfigTarget, CloudConfigFile>>>;
  /** Provides the cloud-config for roles that have none. Defaults to `plain`, which runs only etcd. */
  readonly preset?: Preset | undefined;
  /**
   * The roles and nodes for which the user gave no file. In an existing cluster, they keep their
   * current cloud-config.
   */
  readonly kept?: readonly CloudConfigTarget[];
  /** The etcd implementation on the central nodes. Defaults to `corral`. */
  readonly store?: StoreKind | undefined;
  /** Programs that replace Corral's components, such as `{ proxy: 'my-proxy.mjs' }`. */
  readonly replace?: Replacements | undefined;
  /**
   * Set to false to create a cluster of Corral's etcd that serves only the v2 API. Set to true to
   * enable the v3 API at the next start of a cluster that an older version created without it.
   */
  readonly enableV3?: boolean | undefined;
  /** How a leader failure appears to clients. Defaults to `etcd`, the only mode that a real etcd supports. */
  readonly failover?: Failover | undefined;
  /**
   * What Corral's programs on the nodes do with the address of an etcd outside the cluster. A new
   * cluster defaults to `redirect`, and an existing one keeps its mode.
   */
  readonly outsideEtcd?: OutsideEtcd | undefined;
  /**
   * Starts the user's units on process nodes even if a server on the host listens on localhost:2379 or 4001,
   * where they can change its data. An existing cluster keeps its value.
   */
  readonly allowHostEtcd?: boolean | undefined;
  /**
   * etcd settings for all members, by flag or variable name, and options of the other components:
   * `{ 'max-txn-ops': 64, 'proxy-dial-timeout': 500, 'fleet.agent-ttl': '10s' }`.
   */
  readonly set?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** Settings for single nodes of a new cluster, which override `set`. Only the check uses them. */
  readonly setByNode?: Readonly<Record<string, ClusterSpec['set']>> | undefined;
  /**
   * The path of data to import: a v3 snapshot, or the data directory of a stopped member of etcd
   * 2.0 to 3.7 or of Corral. The source is not modified.
   */
  readonly from?: string | undefined;
  /** Ports on localhost that forward to a live member, for clients that only take one fixed address. */
  readonly ports?: readonly number[] | undefined;
  /** A directory of development code with which a new cluster boots, as `corral up --dev` builds it. */
  readonly devCodeDir?: string | undefined;
  /** TCP ports of nodes to offer on the host's loopback, as `[ROLE|NODE=][HOST_PORT:]PORT`. */
  readonly publish?: readonly string[] | undefined;
  /** Host files or directories to show on nodes, as `[ROLE|NODE=]HOST_PATH:NODE_PATH[:rw]`. */
  readonly mount?: readonly string[] | undefined;
  /** File systems of container nodes, for real disk faults, as `[NODES=]PATH[:SIZE]`. */
  readonly disk?: readonly string[] | undefined;
  /** Images to copy from the host's Docker into the nodes' Docker, as `[ROLE|NODE=]IMAGE`. */
  readonly loadImage?: readonly string[] | undefined;
  /** A Compose file whose containers become the workers. Later files override earlier ones. */
  readonly compose?: string | readonly string[] | undefined;
  /** The directory that the Compose project must not leave. Set if it comes from a cluster file that the user did not name. */
  readonly composeRoot?: string | undefined;
  /** Set once `compose` has been translated into the other fields. */
  readonly composeProject?: ComposeProject | undefined;
  /** The absolute path of the cluster file that this spec came from. It is recorded, not read. */
  readonly clusterFile?: string | undefined;
  /** Replaces etcd's ports 2379 and 2380 in the built-in cloud-configs. */
  readonly memberPorts?: { readonly client: number; readonly peer: number } | undefined;
  /** Reports unknown cloud-config keys as warnings instead of errors. */
  readonly ignoreUnknown: boolean;
  /**
   * One public port for each central node, so that clients on other machines can connect. Requires
   * process nodes.
   */
  readonly openDoors?: readonly PublicPort[] | undefined;
};

/**
 * A port that listens on all interfaces and forwards connections to a node. `host` is the name that
 * remote clients use for this computer.
 */
export type PublicPort = { readonly host: string; readonly port: number };

/**
 * The part of a port, mount, disk or image rule that selects nodes. Without a `target`, the rule applies to
 * all nodes. See `selectRules`.
 */
export type NodeRule = { readonly target?: CloudConfigTarget };

/** A parsed `--publish` value. A rule with a `hostPort` always targets a single node. */
export type PublishRule = NodeRule & { readonly port: number; readonly hostPort?: number };

/** A parsed `--mount` value. Both paths are absolute, and `source` contains no symlink. */
export type MountRule = NodeRule & {
  readonly source: string;
  readonly path: string;
  readonly isWritable: boolean;
};

/** A parsed `--disk` value, which gives a node a separate file system. `path` is absolute. */
export type DiskRule = NodeRule & { readonly path: string; readonly bytes: number };

export type ImageRule = NodeRule & { readonly image: string };

export type PublishedPort = {
  readonly node: string;
  readonly port: number;
  readonly hostPort: number;
};

export type BarePorts = { readonly client: number; readonly peer: number };

export type NodeUrls = { readonly client: readonly string[]; readonly peer: readonly string[] };

export type NodePlan = {
  readonly name: string;
  /**
   * The role with which the node was created, which selects its cloud-config. See `currentRole` for its role
   * now.
   */
  readonly role: Role;
  /** Set if the node's etcd last ran in the other role, as on a worker that was promoted to a member. */
  readonly observedRole?: Role | undefined;
  /**
   * The listen URLs and directories that the node's etcd last ran with, by variable name. Set only if they differ from
   * the plan. They are a record, and are never passed to etcd. See `currentUrls`.
   */
  readonly observedSettings?: Readonly<Record<string, string>> | undefined;
  /** The number that determines the node's address. See `nodeAddress`. */
  readonly number: number;
  readonly address: string;
  /** In a bare cluster, where all nodes have the same address, the ports of the node's etcd. */
  readonly barePorts?: BarePorts;
  readonly hostname: string;
  readonly machineId: string;
  readonly cloudConfig: CloudConfigFile;
  readonly compose?: ComposeContainer;
  /** Present if `cloudConfig` was given for this node alone, and not for its role. */
  readonly ownCloudConfig?: { readonly hasUnknownKeys: boolean };
  /** Environment variables for the node's etcd. They override the cloud-config, but not a later drop-in. */
  readonly environment: Readonly<Record<string, string>>;
  /** The `--set` options of the proxy, fleet, locksmith and flannel. See component-options.ts. */
  readonly options?: Readonly<Record<string, string>> | undefined;
  /** The `agent_ttl` that Corral chose for a large cluster. It overrides a preset's TTL, but not the user's. */
  readonly automaticAgentTtl?: string | undefined;
  /**
   * etcd settings that Corral derives where the cloud-config omits them or refers to something that
   * does not exist. Precedence: `environment`, then these, then the cloud-config. See `planStore`.
   */
  readonly store?: Readonly<Record<string, string>>;
  /** For a container, maps each of its ports to the port on 127.0.0.1 where it is published. */
  readonly published?: Readonly<Record<string, number>>;
  /**
   * Maps each of a container's client ports to the port at which Corral's own connections enter the container.
   * Absent if the host cannot reach the node's address, or if an earlier release created the node. See
   * control-ports.ts.
   */
  readonly controlPorts?: Readonly<Record<string, number>>;
  /**
   * Maps each of the node's client ports to the port on 127.0.0.1 where its client proxy listens.
   * Set on hosts that have no other loopback address (see client-proxy-addresses.ts), and for
   * containers in a cluster that `hasIsolatedNetwork`.
   */
  readonly proxyPorts?: Readonly<Record<string, number>>;
  /**
   * The public port of the node's client proxy. If set, it replaces the proxy's loopback address.
   * See client-proxy-addresses.ts.
   */
  readonly openDoor?: PublicPort;
};

/** The part of a node's plan that can change while the node runs. */
export type NodeSettings = Pick<NodePlan, 'environment' | 'options'>;

/** A stored plan may lack required fields. `migratePlan` derives them when the plan is read. */
export type ClusterPlan = {
  readonly schema: 1;
  readonly name: string;
  readonly runtime: RuntimeKind;
  /** The number that determines the cluster's default address range. See `nodeAddress`. */
  readonly number: number;
  /** The /23 of a container cluster. Absent in plans from older versions, so read it with `clusterNetwork`. */
  readonly subnet?: string | undefined;
  /** The range that `--subnet` named, which contains `subnet`. */
  readonly requestedSubnet?: string;
  /** The first port of the cluster's block of ports. Present only in a bare cluster. */
  readonly portBlock?: number;
  readonly discoveryPort: number;
  /** The `--set` options of the discovery service. */
  readonly discoveryOptions?: Readonly<Record<string, string>> | undefined;
  readonly token: string;
  /**
   * The discovery.etcd.io tokens that the cloud-configs use. The cluster's own discovery service
   * registers them with the cluster's size.
   */
  readonly publicTokens: readonly string[];
  readonly size: number;
  /** How the members found each other. */
  readonly meeting: Bootstrap;
  /** Absent in plans from older versions, whose nodes keep outside addresses, with a warning. */
  readonly outsideEtcd?: OutsideEtcd;
  readonly allowHostEtcd?: boolean;
  readonly nodes: readonly NodePlan[];
  /**
   * The cloud-config that was requested for each role. An added node gets its file from here if no existing
   * node uses the file of that role. Absent in plans from older versions.
   */
  readonly roleCloudConfigs?: Readonly<Partial<Record<Role, CloudConfigFile>>>;
  readonly createdAt: string;
  /** The absolute path of the cluster file from which the cluster was created, if any. */
  readonly clusterFile?: string;
  /**
   * `dirId` identifies the directory of `clusterFile` across renames. `isMoving` is set while the
   * nodes' mounts may differ from the plan. Absent in plans from older versions.
   */
  readonly project?: { readonly dirId?: string | undefined; readonly isMoving?: boolean };
  readonly compose?: ComposePlan;
  /** The real path of the directory in which the cluster was first booted. Absent in plans from older versions. */
  readonly bootDir?: string | undefined;
  /** The program from the host that the members run. Absent if they run Corral's etcd. */
  readonly etcd?: RealEtcd;
  /** The absolute paths of the programs from `--replace`. */
  readonly replace?: Replacements;
  /** The imported data that the cluster started with. Absent if it started empty. */
  readonly data?: InitialData;
  /** Ports on localhost that forward to a live member. Absent if there are none. */
  readonly ports?: readonly number[];
  /**
   * The rules from `--publish`, `--mount`, `--disk` and `--load-image`. They also apply to nodes that are
   * added later. Empty lists are omitted.
   */
  readonly publish?: readonly PublishRule[];
  readonly mount?: readonly MountRule[];
  readonly disk?: readonly DiskRule[];
  readonly loadImage?: readonly ImageRule[];
  /** The host ports that the daemon has assigned for `publish`. */
  readonly publishedPorts?: readonly PublishedPort[];
  /**
   * For container nodes, the address of their Docker daemon. `engineSettings` has the other
   * variables needed to reach it.
   */
  readonly engine?: string;
  readonly engineSettings?: Readonly<Record<string, string>>;
  /**
   * Whether the Docker daemon runs in a virtual machine, as on macOS and with Docker Desktop. The
   * host then copies files into the containers instead of mounting them.
   */
  readonly isEngineInVm?: boolean;
  /** Whether the Docker daemon is rootless. Clusters from earlier releases never have this field. */
  readonly isEngineRootless?: boolean;
  /**
   * Whether /var/lib of the nodes and of the discovery service is in volumes, which outlast their containers. Clusters
   * from earlier releases never have this field.
   */
  readonly hasStateVolumes?: boolean;
};

export type EngineLocation = Pick<ClusterPlan, 'isEngineInVm' | 'isEngineRootless'>;

/**
 * Whether the host reaches the containers only through their published ports. Members then advertise the URLs
 * of their client proxies. See nodes/docker/container/member-routes.ts.
 */
export function hasIsolatedNetwork({ isEngineInVm, isEngineRootless }: EngineLocation): boolean {
  return isEngineInVm === true || isEngineRootless === true;
}

/** Returns the environment variables that select the plan's Docker daemon, or undefined if it records none. */
export function engineVariables({
  engine,
  engineSettings,
}: Pick<ClusterPlan, 'engine' | 'engineSettings'>): Readonly<Record<string, string>> | undefined {
  return engine === undefined ? undefined : { ...engineSettings, DOCKER_HOST: engine };
}

export type InitialData = ImportSummary & { readonly path: string };

export type PlanWarning = { readonly text: string };

export type RuntimeKind = 'process' | 'docker';

export type ReplaceableName = 'proxy' | 'discovery-service' | 'kv-raft';

/** The path of the user's program for each replaced component. */
export type Replacements = Readonly<Partial<Record<ReplaceableName, string>>>;

/** Corral's own etcd implementation, or a real etcd. */
export type StoreKind = 'corral' | 'etcd';

/**
 * How a leader failure appears to clients. `etcd` behaves as a real etcd does. `quick` hides as much of a
 * failover as possible: lost requests are retried, and elections start without waiting.
 */
export type Failover = 'etcd' | 'quick';

/**
 * What to do with the address of an etcd outside the cluster: `redirect` replaces it with the address of the
 * cluster's own etcd, and `keep` leaves it unchanged.
 */
export type OutsideEtcd = 'redirect' | 'keep';

/** The version of a store from `--replace` is empty, because Corral never runs that program on the host. */
export type RealEtcd = { readonly file: string; readonly version: string };

/** How the initial members find each other. */
export type Bootstrap =
  | { readonly by: 'discovery'; readonly url: string }
  /** A static member list, in the format of `initial-cluster`. */
  | { readonly by: 'members'; readonly list: string }
  /** Real etcd servers use a member list of relay hostnames, such as `n1.corral`. See `planEtcd`. */
  | { readonly by: 'names' }
  /** Corral leaves the bootstrap to the cloud-config, which uses SRV records or has only one member. */
  | { readonly by: 'file' };
