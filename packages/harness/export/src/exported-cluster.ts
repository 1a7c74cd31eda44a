// The input and output types of the writers, which turn a cluster into files for Compose, Swarm,
// Kubernetes or cloud-config. An exported cluster describes its nodes and their etcd settings, but
// has no addresses of the host that it ran on.

export type ExportedStore = {
  readonly kind: 'corral' | 'etcd';
  /** The container image reference, such as `corral/etcd2:0.2.0`. */
  readonly image: string;
  readonly servesV2: boolean;
  /** Whether the store serves the v3 API. A real etcd always does, and Corral's store only if configured to. */
  readonly servesV3: boolean;
  /** True if the store does not support discovery URLs, as in etcd 3.7 and later. */
  readonly lacksDiscovery?: boolean;
};

/** The paths of certificate and key files, as given in the cloud-config. */
export type TlsFiles = {
  readonly certificate?: string;
  readonly key?: string;
  readonly trustedCa?: string;
  /** Whether connecting clients or peers must present a certificate. */
  readonly checksClients: boolean;
};

export type ExportedNode = {
  readonly name: string;
  /** A member votes and stores the data. A proxy forwards requests to the members. */
  readonly role: 'member' | 'proxy';
  readonly clientPorts: readonly number[];
  /** The ports on which the member listens for other members. Empty for a proxy. */
  readonly peerPorts: readonly number[];
  /**
   * Additional store settings by etcd variable name, such as `ETCD_HEARTBEAT_INTERVAL`. Names,
   * URLs, discovery settings and file paths are excluded.
   */
  readonly settings: Readonly<Record<string, string>>;
  /**
   * The etcd settings that were requested outside the cloud-configs, for example with `--set`.
   * Unlike `settings`, this includes those whose values are file paths.
   */
  readonly asked?: Readonly<Record<string, string>>;
  /**
   * The data directory on a machine, and the WAL directory if it is separate. If absent, the
   * default directory is used.
   */
  readonly dataFolders?: readonly string[];
  /** The TLS files for client connections. Absent if clients use plain HTTP. */
  readonly clientTls?: TlsFiles;
  readonly peerTls?: TlsFiles;
  /** The cloud-config as the user wrote it, with its variables unexpanded. */
  readonly cloudConfig: string;
};

export type InitialData = {
  /** The data directory as the exported file refers to it, such as `./data` or an absolute path. */
  readonly folder: string;
  /** For a real etcd: whether the directory contains `snapshot.db`, a v3 snapshot. */
  readonly hasSnapshot?: boolean;
  /**
   * For a real etcd: set if the directory contains `v2-keys.json`. `hidden` lists the hidden v2
   * keys, which the import command skips unless they are named.
   */
  readonly v2Keys?: { readonly hidden: readonly string[] };
};

export type ExportedCluster = {
  readonly name: string;
  readonly store: ExportedStore;
  /**
   * A unique ID: the cluster name plus a timestamp, such as `default-mjf3k2a1`. It is used as the
   * `initial-cluster-token`, and in the names of the data directories and volumes on the machines.
   */
  readonly token: string;
  readonly nodes: readonly ExportedNode[];
  /** The data that the members start with. Absent if the cluster starts empty. */
  readonly data?: InitialData;
  /**
   * The parts of the cloud-configs, such as units and users, that need a whole machine. They are
   * omitted from targets that only run etcd containers.
   */
  readonly machineParts: readonly Omission[];
  /** The parts that no export target supports. Each writer adds its own omissions to these. */
  readonly omissions: readonly Omission[];
};

/** Something that the export does not carry over. It is listed in the file and printed for the user. */
export type Omission = {
  /** The omitted item, such as `fleet.service on n1 n2 n3`. */
  readonly what: string;
  /** The reason for the omission. */
  readonly why: string;
  /** What happens instead, or what the user can do about it. */
  readonly instead?: string;
};

export type ExportedFile = {
  /** A relative path, such as `compose.yaml`. */
  readonly name: string;
  readonly text: string;
};

/** A pure function that exports a cluster. The first file is the one to pass to the deployment tool. */
export type Writer = (cluster: ExportedCluster) => {
  readonly files: readonly [ExportedFile, ...ExportedFile[]];
  readonly omissions: readonly Omission[];
};
