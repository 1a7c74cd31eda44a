// A cluster as it is asked for, and as it is planned: what is kept on disk.
import type { ImportSummary } from '@corral/kv-raft/data';
import type { Preset } from './presets.js';

export type Role = 'central' | 'worker';

export type CloudConfigFile = {
  /** As people call it. */
  readonly file: string;
  readonly text: string;
  /** Where it is read again when a node starts; absent for what is no file. */
  readonly path?: string;
};

export type ClusterSpec = {
  readonly name: string;
  /** Where its nodes live; plain processes unless something else is said. */
  readonly runtime?: RuntimeKind;
  readonly central: number;
  readonly workers: number;
  readonly cloudConfigs: Readonly<Partial<Record<Role, CloudConfigFile>>>;
  /** Says what nodes run whose role has no cloud-config; default: `plain`, a store alone. */
  readonly preset?: Preset | undefined;
  /** Roles for which no file was asked for: in a cluster that is there, nodes keep what they have. */
  readonly kept?: readonly Role[];
  /** The store that central nodes run; default: `corral`. */
  readonly store?: StoreKind | undefined;
  /**
   * False: a new cluster of our store has the v2 API alone. True: one that an older version made without the v3
   * API gets it with its next start.
   */
  readonly enableV3?: boolean | undefined;
  /** What clients see when the leader is lost; default: `etcd`. A real etcd has no other way. */
  readonly failover?: Failover | undefined;
  /** Settings of etcd for all members, by flag or variable: `{ 'max-txn-ops': 64 }`. */
  readonly set?: Readonly<Record<string, string | number | boolean>> | undefined;
  /**
   * Data with which the cluster begins: a snapshot of etcd's v3 API, or the folder of a member that is stopped, of
   * etcd 2.0 to 3.7 or of Corral. They stay as they are.
   */
  readonly from?: string | undefined;
  /** Ports of localhost that lead to a living member, for clients with one fixed address. */
  readonly ports?: readonly number[] | undefined;
  /** Unknown keys of a cloud-config are a warning instead of an error. */
  readonly ignoreUnknown: boolean;
  /** For a machine that others ask, one for each central node. Nodes are to be processes. */
  readonly openDoors?: readonly OpenDoor[] | undefined;
};

/** A port at all addresses of this machine that leads clients to a node, and the name by which they know the machine. */
export type OpenDoor = { readonly host: string; readonly port: number };

export type NodePlan = {
  readonly name: string;
  readonly role: Role;
  /** Its place in the cluster's addresses. (addresses.ts) */
  readonly number: number;
  readonly address: string;
  readonly hostname: string;
  readonly machineId: string;
  readonly cloudConfig: CloudConfigFile;
  /** For its store; wins over what the cloud-config says. */
  readonly environment: Readonly<Record<string, string>>;
  /**
   * The settings that its store is told where the cloud-config leaves it open or names what is not there; goes before
   * that and behind `environment`. (store-plan.ts)
   */
  readonly store?: Readonly<Record<string, string>>;
  /** For a container: which port of 127.0.0.1 leads to which of its ports. */
  readonly published?: Readonly<Record<string, number>>;
  /** Takes the place of the door that only this machine can reach. (doors.ts) */
  readonly openDoor?: OpenDoor;
};

export type ClusterPlan = {
  readonly schema: 1;
  readonly name: string;
  readonly runtime: RuntimeKind;
  /** Which addresses are its nodes'. (addresses.ts) */
  readonly number: number;
  readonly discoveryPort: number;
  readonly token: string;
  /** Tokens that the cloud-configs name on the public service: issued with the cluster's size. */
  readonly publicTokens: readonly string[];
  readonly size: number;
  /** How its stores found each other; a plan of an older version does not say. */
  readonly meeting?: Meeting;
  readonly nodes: readonly NodePlan[];
  readonly createdAt: string;
  /** The machine's own etcd that its nodes run; absent where they run our store. */
  readonly etcd?: RealEtcd;
  /** With which it began; absent where it began without any. */
  readonly data?: InitialData;
  /** Ports of localhost that lead to a living member; absent where there are none. */
  readonly ports?: readonly number[];
  /** For containers: the address of the engine they are on, and what else it takes to reach it. */
  readonly engine?: string;
  readonly engineSettings?: Readonly<Record<string, string>>;
};

/** The engine of a cluster, in docker's own variables; undefined where the plan does not say. */
export function engineVariables({
  engine,
  engineSettings,
}: Pick<ClusterPlan, 'engine' | 'engineSettings'>): Readonly<Record<string, string>> | undefined {
  return engine === undefined ? undefined : { ...engineSettings, DOCKER_HOST: engine };
}

/** As `from` named them, and what was there. */
export type InitialData = ImportSummary & { readonly path: string };

export type PlanWarning = { readonly text: string };

export type RuntimeKind = 'process' | 'docker';

/** Our own store, or an etcd that is not ours. */
export type StoreKind = 'corral' | 'etcd';

/** As clients of etcd see it, or as little as can be: lost requests are asked again, and elections do not wait. */
export type Failover = 'etcd' | 'quick';

export type RealEtcd = { readonly file: string; readonly version: string };

export type Meeting =
  | { readonly by: 'discovery'; readonly url: string }
  /** As `initial-cluster` has it. */
  | { readonly by: 'members'; readonly list: string }
  /** Real etcds, by the names of their links. (etcd-plan.ts) */
  | { readonly by: 'names' }
  /** In a way of the file's own that is not looked into: SRV records, or no other member at all. */
  | { readonly by: 'file' };
