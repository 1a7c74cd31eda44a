// The types of a decoded cloud-config.
import type { Discovery } from './discovery.js';

export type EnvAssignment = { readonly variable: string; readonly value: string };

export type KeySource =
  | { readonly kind: 'github'; readonly user: string }
  /** The URL returns JSON in GitHub's format: a list of objects with a `key` field. */
  | { readonly kind: 'url'; readonly url: string };

export type UserConfig = {
  readonly name: string;
  readonly passwd: string;
  readonly gecos: string;
  readonly homedir: string;
  readonly noCreateHome: boolean;
  readonly primaryGroup: string;
  readonly groups: readonly string[];
  readonly noUserGroup: boolean;
  readonly system: boolean;
  readonly noLogInit: boolean;
  readonly shell: string;
  readonly sshAuthorizedKeys: readonly string[];
  /** Where to fetch additional SSH keys from, in order. */
  readonly keySources: readonly KeySource[];
  readonly line: number;
};

export type FileConfig = {
  readonly path: string;
  /** The raw content, not yet decoded according to `encoding`. */
  readonly content: Buffer;
  readonly owner: string;
  readonly permissions: string;
  readonly encoding: string;
  readonly line: number;
};

export type DropInConfig = {
  readonly name: string;
  readonly content: string;
  readonly line?: number;
};

export type UnitConfig = {
  readonly name: string;
  readonly runtime: boolean;
  readonly enable: boolean;
  readonly content: string;
  readonly command: string;
  readonly mask: boolean;
  readonly dropIns: readonly DropInConfig[];
  /**
   * The config line that defines the unit, or 0 if there is none. For a generated unit such as
   * etcd2.service, this is the line of the section that configures it.
   */
  readonly line: number;
};

export type CloudConfig = {
  readonly hostname: string;
  readonly sshAuthorizedKeys: readonly string[];
  readonly users: readonly UserConfig[];
  readonly writeFiles: readonly FileConfig[];
  readonly manageEtcHosts: string;
  readonly etcd: readonly EnvAssignment[];
  /** The settings for etcd2. If the config has no etcd2 section, they are translated from its etcd 0.4 section. */
  readonly etcd2: readonly EnvAssignment[];
  /** True if `etcd2` was translated from an etcd 0.4 section. */
  readonly isForOldEtcd: boolean;
  /** Set if the etcd2 section has `strict-reconfig-check: false`. `etcd2` omits all false options, as the original does. */
  readonly disablesStrictReconfigCheck?: boolean;
  /** How etcd2 finds its cluster. */
  readonly discovery: Discovery;
  readonly fleet: readonly EnvAssignment[];
  readonly locksmith: readonly EnvAssignment[];
  readonly flannel: readonly EnvAssignment[];
  readonly oem: ReadonlyMap<string, string>;
  readonly update: ReadonlyMap<string, string>;
  readonly units: readonly UnitConfig[];
  /**
   * The line number of each top-level key and of each key under `coreos`. Indexed by path, such as
   * `hostname` or `coreos.etcd2`.
   */
  readonly lines: ReadonlyMap<string, number>;
};
