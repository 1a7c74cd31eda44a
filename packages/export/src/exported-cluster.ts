// A cluster as it is written for other machines: what its nodes are and what their stores are told,
// without addresses of the machine that it was tried on.

/** Members run our store, or an etcd that is not ours. */
export type ExportedStore = {
  readonly kind: 'corral' | 'etcd';
  /** As an engine is asked for it: `corral/etcd2:0.2.0`. */
  readonly image: string;
  /** Our own is told to serve it; a real etcd always does. */
  readonly servesV2: boolean;
  readonly servesV3: boolean;
  /** It takes no URL of a discovery service, as etcd from 3.7 on. */
  readonly lacksDiscovery?: boolean;
};

/** Files of certificates and keys, as the cloud-config names them. */
export type TlsFiles = {
  readonly certificate?: string;
  readonly key?: string;
  readonly trustedCa?: string;
  /** Others have to show a certificate. */
  readonly checksClients: boolean;
};

export type ExportedNode = {
  readonly name: string;
  /** A member votes and holds the data; a proxy passes requests on to the members. */
  readonly role: 'member' | 'proxy';
  readonly clientPorts: readonly number[];
  /** None of a proxy. */
  readonly peerPorts: readonly number[];
  /**
   * Further settings of its store, by variables of etcd: `ETCD_HEARTBEAT_INTERVAL`. Neither names nor URLs,
   * neither ways to find the others nor files.
   */
  readonly settings: Readonly<Record<string, string>>;
  /** Those that the cluster was asked for besides its cloud-configs, also where their values name files. */
  readonly asked?: Readonly<Record<string, string>>;
  /** Where a machine keeps its data, and its log if that is elsewhere. Absent: the usual folder. */
  readonly dataFolders?: readonly string[];
  /** Absent where clients speak plain HTTP. */
  readonly clientTls?: TlsFiles;
  readonly peerTls?: TlsFiles;
  /** As its user wrote it, with its variables. */
  readonly cloudConfig: string;
};

/** The new cluster begins with them. */
export type InitialData = {
  /** As the file for the engine names it: `./data`, or absolute. */
  readonly folder: string;
  /** For a real etcd: there is a `snapshot.db` of the v3 API. */
  readonly hasSnapshot?: boolean;
  /** For a real etcd: there is a `v2-keys.json`. Its hidden keys have to be named. */
  readonly v2Keys?: { readonly hidden: readonly string[] };
};

export type ExportedCluster = {
  readonly name: string;
  readonly store: ExportedStore;
  /**
   * The name and a time, as `default-mjf3k2a1`. No other cluster has it, whatever its name: it is the
   * `initial-cluster-token`, and the data lie under it on the machines.
   */
  readonly token: string;
  readonly nodes: readonly ExportedNode[];
  /** Absent: it begins empty. */
  readonly data?: InitialData;
  /** Units, users and the like of the cloud-configs: a machine has them, a container of the store has not. */
  readonly machineParts: readonly Omission[];
  /** Parts that no engine can be told of; each writer adds its own. */
  readonly omissions: readonly Omission[];
};

/** Something that the new cluster does not have, said in the file and to the person. */
export type Omission = {
  /** `fleet.service on n1 n2 n3` */
  readonly what: string;
  readonly why: string;
  readonly instead?: string;
};

export type ExportedFile = {
  /** Relative: `compose.yaml`. */
  readonly name: string;
  readonly text: string;
};

/** Pure. The first file is the one that the engine is given. */
export type Writer = (cluster: ExportedCluster) => {
  readonly files: readonly [ExportedFile, ...ExportedFile[]];
  readonly omissions: readonly Omission[];
};
