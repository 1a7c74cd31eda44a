// The programs of Corral that run on nodes or beside them. Bundles, images, installations and `corral dev`
// take theirs from here: a new one is a package, and an entry of this table.

/**
 * The way to make a node run new code: its unit is started again; it boots again, since the program runs
 * at boot; or nothing, since the program is started anew each time. `cluster` is on no node.
 */
export type Renewal =
  /** `kill` leaves alone what the program manages, where a stop would end that. */
  | { readonly by: 'unit'; readonly unit: string; readonly end: 'stop' | 'kill' }
  | { readonly by: 'boot' }
  | { readonly by: 'nothing' }
  | { readonly by: 'cluster' };

export type OwnProgram = {
  /** As it is called, also on a node. */
  readonly name: string;
  /** Its folder in packages/. */
  readonly package: string;
  /** Its module there, below src/ and dist/, without an ending. */
  readonly main: string;
  /**
   * Process nodes have some under names that commands of the machine have as well. Some are for the image of a
   * component alone: elsewhere `corral` or `etcd2` has the same. An installation has some that nodes lack, where the name
   * means a program of the machine.
   */
  readonly place: 'everywhere' | 'installation' | 'process nodes' | 'component image';
  /** V8's work on it is kept, since others wait for its start. */
  readonly isCompiled?: boolean;
  /** The image of a component that has it, too: a target of docker/Dockerfile. */
  readonly image?: string;
  /** Where `image` has other programs too: a second image, which has this one alone. */
  readonly aloneIn?: string;
  /** How `corral dev` treats it; absent where that cannot put it into a cluster. */
  readonly dev?: {
    readonly name: string;
    readonly renewal: Renewal;
    /** Others load the package instead of starting the program. */
    readonly isLibrary?: boolean;
    /** More words for it, beside those for the program: parts that run nowhere else. */
    readonly aliases?: readonly string[];
  };
};

export const ownPrograms = [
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
    package: 'flannel',
    main: 'flanneld/main',
    place: 'everywhere',
    dev: {
      name: 'flanneld',
      renewal: { by: 'unit', unit: 'flanneld.service', end: 'stop' },
      aliases: ['flannel'],
    },
  },
  {
    name: 'mk-docker-opts',
    package: 'flannel',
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
    dev: { name: 'cloudinit', renewal: { by: 'boot' }, isLibrary: true },
  },
  {
    name: 'cloud-config-validator',
    package: 'validator',
    main: 'main',
    place: 'component image',
    image: 'coreos-cloudinit',
  },
  { name: 'etcd-proxy', package: 'proxy', main: 'main', place: 'component image', image: 'proxy' },
  {
    name: 'etcdctl',
    package: 'etcd-client',
    main: 'etcdctl/main',
    place: 'everywhere',
    image: 'etcd2',
    dev: { name: 'etcd-client', renewal: { by: 'nothing' } },
  },
  {
    name: 'etcdutl',
    package: 'etcd-client',
    main: 'etcdutl/main',
    place: 'everywhere',
    image: 'etcd2',
  },
  { name: 'systemctl', package: 'units', main: 'programs/systemctl/main', place: 'process nodes' },
  {
    name: 'journalctl',
    package: 'units',
    main: 'programs/journalctl/main',
    place: 'process nodes',
  },
  {
    name: 'fleetd',
    package: 'fleet',
    main: 'fleetd/main',
    place: 'everywhere',
    dev: {
      name: 'fleetd',
      renewal: { by: 'unit', unit: 'fleet.service', end: 'kill' },
      aliases: ['fleet'],
    },
  },
  {
    name: 'fleetctl',
    package: 'fleet',
    main: 'fleetctl/main',
    place: 'everywhere',
    dev: { name: 'fleetctl', renewal: { by: 'nothing' } },
  },
  {
    name: 'locksmithctl',
    package: 'locksmith',
    main: 'locksmithctl/main',
    place: 'everywhere',
    dev: { name: 'locksmithctl', renewal: { by: 'nothing' }, aliases: ['locksmith'] },
  },
  {
    name: 'locksmithd',
    package: 'locksmith',
    main: 'locksmithd/main',
    place: 'everywhere',
    dev: {
      name: 'locksmithd',
      renewal: { by: 'unit', unit: 'locksmithd.service', end: 'stop' },
    },
  },
  {
    name: 'update_engine_client',
    package: 'locksmith',
    main: 'update-engine-client/main',
    place: 'everywhere',
    dev: { name: 'update_engine_client', renewal: { by: 'nothing' } },
  },
] as const satisfies readonly OwnProgram[];

/** Names of those with one of these places, in the order of the table. */
export function programsAt(...places: readonly OwnProgram['place'][]): readonly string[] {
  return ownPrograms.flatMap(({ name, place }) => (places.includes(place) ? [name] : []));
}

type Named<Key extends string> = Extract<(typeof ownPrograms)[number], Record<Key, string>>[Key];

/** Images of single components, in the order of the table. */
export const componentImages: readonly (Named<'image'> | Named<'aloneIn'>)[] = [
  ...new Set(ownPrograms.flatMap((own) => ('image' in own ? [own.image] : []))),
  ...ownPrograms.flatMap((own) => ('aloneIn' in own ? [own.aloneIn] : [])),
];

/** The parts that a component has in it, as a user may call it: "kv-raft (proxy, raft, store)". */
export const componentWords = ownPrograms.flatMap((own: OwnProgram) => {
  if (own.dev === undefined) return [];
  const { name, aliases = [] } = own.dev;
  return [aliases.length === 0 ? name : `${name} (${aliases.join(', ')})`];
});

/** Components as `corral dev` knows them. */
export const componentNames = ownPrograms.flatMap((own) => ('dev' in own ? [own.dev.name] : []));
