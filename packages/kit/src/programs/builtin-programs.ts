// The table of Corral's programs that run on or next to nodes. Bundles, images, installations and
// `corral dev` all read this table, so a new program needs only a package and an entry here.

/**
 * How `corral dev` makes a node run a program's new code.
 * - `unit`: restart the program's systemd unit.
 * - `boot`: reboot the node, because the program runs at boot.
 * - `nothing`: no action, because each use starts the program again.
 * - `cluster`: the program belongs to the cluster and runs on no node.
 */
export type ReloadStrategy =
  /**
   * `end` selects how the unit is terminated. Use `kill` if a regular `stop` would also shut down
   * whatever the program manages.
   */
  | { readonly by: 'unit'; readonly unit: string; readonly end: 'stop' | 'kill' }
  | { readonly by: 'boot' }
  | { readonly by: 'nothing' }
  | { readonly by: 'cluster' };

export type BuiltinProgram = {
  /** The command name, both on the host and on nodes. */
  readonly name: string;
  /** The program's directory under packages/. */
  readonly package: string;
  /** The entry module, relative to the package's src/ and dist/, without an extension. */
  readonly main: string;
  /**
   * Where the program is installed.
   * - `process nodes`: only on nodes that run as local processes, because the host has a command
   *   with the same name.
   * - `component image`: only in its component image, because elsewhere `corral` or `etcd2`
   *   provides the same feature.
   * - `installation`: only in an installation of Corral. On nodes, the name refers to the host's
   *   program.
   */
  readonly place: 'everywhere' | 'installation' | 'process nodes' | 'component image';
  /** Whether to ship a V8 code cache. Set for programs whose startup time delays other programs. */
  readonly isCompiled?: boolean;
  /** The component image that includes the program. The name is a target of docker/Dockerfile. */
  readonly image?: string;
  /** The name of a second image that contains only this program. Set if `image` contains several programs. */
  readonly aloneIn?: string;
  /** How `corral dev` deploys the program. Absent if `corral dev` cannot deploy it to a cluster. */
  readonly dev?: {
    readonly name: string;
    readonly renewal: ReloadStrategy;
    /** Whether other code loads the package as a library instead of starting the program. */
    readonly isLibrary?: boolean;
    /** The module with which the harness validates the program's options, in the format of `main`. */
    readonly validator?: string;
    /**
     * Other names that `corral dev` accepts for the component, such as those of libraries that only
     * this program uses. If several components share an alias, `corral dev` deploys them all.
     */
    readonly aliases?: readonly string[];
  };
};

export const builtinPrograms = [
  {
    name: 'etcd2',
    package: 'kv-raft',
    main: 'main',
    place: 'everywhere',
    isCompiled: true,
    image: 'etcd2',
    aloneIn: 'kv-raft',
    dev: {
      name: 'kv-raft',
      renewal: { by: 'unit', unit: 'etcd2.service', end: 'stop' },
      validator: 'settings',
      aliases: ['proxy', 'raft', 'store'],
    },
  },
  {
    name: 'etcd',
    package: 'kv-raft',
    main: 'etcd-main',
    place: 'installation',
    isCompiled: true,
  },
  {
    name: 'flanneld',
    package: 'coreos/flannel',
    main: 'flanneld/main',
    place: 'everywhere',
    isCompiled: true,
    dev: {
      name: 'flanneld',
      renewal: { by: 'unit', unit: 'flanneld.service', end: 'stop' },
      validator: 'flanneld/check-options',
      aliases: ['flannel'],
    },
  },
  {
    name: 'mk-docker-opts',
    package: 'coreos/flannel',
    main: 'mk-docker-opts/main',
    place: 'everywhere',
  },
  {
    name: 'discovery-service',
    package: 'discovery-service',
    main: 'main',
    place: 'everywhere',
    isCompiled: true,
    image: 'discovery-service',
    dev: {
      name: 'discovery-service',
      renewal: { by: 'cluster' },
      isLibrary: true,
      validator: 'check-options',
      aliases: ['discovery'],
    },
  },
  {
    name: 'coreos-cloudinit',
    package: 'cloudinit',
    main: 'main',
    place: 'everywhere',
    isCompiled: true,
    image: 'coreos-cloudinit',
    aloneIn: 'cloudinit',
    dev: { name: 'cloudinit', renewal: { by: 'boot' }, isLibrary: true, validator: 'index' },
  },
  {
    name: 'cloud-config-validator',
    package: 'web/validator',
    main: 'main',
    place: 'component image',
    image: 'coreos-cloudinit',
  },
  { name: 'etcd-proxy', package: 'proxy', main: 'main', place: 'component image', image: 'proxy' },
  {
    name: 'etcdctl',
    package: 'etcd/etcd-client',
    main: 'etcdctl/main',
    place: 'everywhere',
    isCompiled: true,
    image: 'etcd2',
    dev: { name: 'etcd-client', renewal: { by: 'nothing' } },
  },
  {
    name: 'etcdutl',
    package: 'etcd/etcd-client',
    main: 'etcdutl/main',
    place: 'everywhere',
    image: 'etcd2',
  },
  {
    name: 'systemctl',
    package: 'coreos/units',
    main: 'programs/systemctl/main',
    place: 'process nodes',
    isCompiled: true,
  },
  {
    name: 'journalctl',
    package: 'coreos/units',
    main: 'programs/journalctl/main',
    place: 'process nodes',
  },
  {
    name: 'fleetd',
    package: 'coreos/fleet',
    main: 'fleetd/main',
    place: 'everywhere',
    isCompiled: true,
    dev: {
      name: 'fleetd',
      renewal: { by: 'unit', unit: 'fleet.service', end: 'kill' },
      validator: 'fleetd/check-options',
      aliases: ['fleet'],
    },
  },
  {
    name: 'fleetctl',
    package: 'coreos/fleet',
    main: 'fleetctl/main',
    place: 'everywhere',
    isCompiled: true,
    dev: { name: 'fleetctl', renewal: { by: 'nothing' } },
  },
  {
    name: 'locksmithctl',
    package: 'coreos/locksmith',
    main: 'locksmithctl/main',
    place: 'everywhere',
    isCompiled: true,
    dev: { name: 'locksmithctl', renewal: { by: 'nothing' }, aliases: ['locksmith'] },
  },
  {
    name: 'locksmithd',
    package: 'coreos/locksmith',
    main: 'locksmithd/main',
    place: 'everywhere',
    isCompiled: true,
    dev: {
      name: 'locksmithd',
      renewal: { by: 'unit', unit: 'locksmithd.service', end: 'stop' },
      validator: 'locksmithd/check-options',
      aliases: ['locksmith'],
    },
  },
  {
    name: 'update_engine_client',
    package: 'coreos/locksmith',
    main: 'update-engine-client/main',
    place: 'everywhere',
    dev: { name: 'update_engine_client', renewal: { by: 'nothing' } },
  },
] as const satisfies readonly BuiltinProgram[];

/** Returns the names of the programs that are installed in one of `locations`, in table order. */
export function programNamesIn(
  ...locations: readonly BuiltinProgram['place'][]
): readonly string[] {
  return builtinPrograms.flatMap(({ name, place }) => (locations.includes(place) ? [name] : []));
}

type FieldValues<Key extends string> = Extract<
  (typeof builtinPrograms)[number],
  Record<Key, string>
>[Key];

/** The names of the component images, in table order. */
export const componentImages: readonly (FieldValues<'image'> | FieldValues<'aloneIn'>)[] = [
  ...new Set(builtinPrograms.flatMap((program) => ('image' in program ? [program.image] : []))),
  ...builtinPrograms.flatMap((program) => ('aloneIn' in program ? [program.aloneIn] : [])),
];

/** Each component's name with the aliases that a user may type for it, such as "kv-raft (proxy, raft, store)". */
export const componentLabels = builtinPrograms.flatMap((program: BuiltinProgram) => {
  if (program.dev === undefined) return [];
  const { name, aliases = [] } = program.dev;
  return [aliases.length === 0 ? name : `${name} (${aliases.join(', ')})`];
});

/** The component names that `corral dev` accepts. */
export const componentNames = builtinPrograms.flatMap((program) =>
  'dev' in program ? [program.dev.name] : [],
);
