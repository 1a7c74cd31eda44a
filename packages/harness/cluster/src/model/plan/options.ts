// The table of cluster options. The flags, their help and completion, the keys of a cluster file, its
// JSON Schema and suggested commands all follow from it. `corral --help` loads this file, so it must
// not import the planner.
import type { ClusterSpec, RuntimeKind } from './cluster-plan.js';
import {
  choice,
  cloudConfigMap,
  count,
  portList,
  programMap,
  settingMap,
  text,
  textList,
  toggle,
} from './option-types.js';
import type { OptionType } from './option-types.js';
import { presets } from './presets.js';

/** A spec before its defaults are applied. */
export type SpecRequest = Partial<Omit<ClusterSpec, 'runtime'>> & {
  readonly runtime?: RuntimeKind | 'auto';
};

/** The fields of a spec that have no option. Every other field needs an entry in `clusterOptions`. */
type FieldWithoutOption =
  | 'isBare'
  | 'isSubnetConfined'
  | 'composeRoot'
  | 'composeProject'
  | 'kept'
  | 'devCodeDir'
  | 'setByNode'
  | 'clusterFile'
  | 'memberPorts'
  | 'openDoors';

export type OptionField = Exclude<keyof ClusterSpec, FieldWithoutOption>;

export type BootCommandName = 'up' | 'run' | 'try' | 'check';

export type ClusterOption<Value = unknown> = OptionType<Value> & {
  /** The flag's name without the leading dashes. It is also the option's key in a cluster file. */
  readonly flag: string;
  /** The commands that have the flag, each with its help. */
  readonly help: Readonly<Partial<Record<BootCommandName, string>>>;
  /**
   * Allows the option as a key in a cluster file, and documents that key. Never set this for an option that
   * gives access to data or to an etcd outside the cluster.
   */
  readonly key?: { readonly description: string; readonly example: string };
};

export const namePattern = /^[a-z0-9][a-z0-9_-]{0,38}$/;

const helpForRunAndTry = (help: string) => ({ run: help, try: help });
const helpForUpRunAndTry = (help: string) => ({ up: help, ...helpForRunAndTry(help) });

/** All cluster options, by their field in the spec. Suggested commands list the options in this order. */
export const clusterOptions: {
  readonly [Field in OptionField]: ClusterOption<NonNullable<SpecRequest[Field]>>;
} = {
  name: {
    flag: 'name',
    ...text('name'),
    schema: { type: ['string'], pattern: namePattern.source },
    // List no commands here, because the CLI itself adds `--name` to all commands that select a cluster.
    help: {},
    key: { description: "The cluster's name.", example: 'myapp' },
  },
  compose: {
    flag: 'compose',
    ...textList('file'),
    format: (files) => [files].flat(),
    help: {
      up: 'run each container of a Docker Compose file on a node of its own; a later file overrides an earlier one',
      check: 'Docker Compose file to boot, in place of a cluster file',
    },
    key: {
      description: 'Docker Compose files whose containers become the nodes.',
      example: 'compose.yaml',
    },
  },
  preset: {
    flag: 'preset',
    ...choice('name', presets),
    help: {
      up:
        'a cluster architecture from the CoreOS guide. laptop: one machine with a Docker daemon; dev: three ' +
        'identical machines with etcd and fleet; easy: one machine with etcd, two workers with fleet; ' +
        'production: three machines with etcd and fleet, two workers with fleet; plain, the default: only etcd',
    },
    key: { description: 'A cluster architecture from the CoreOS guide.', example: 'production' },
  },
  store: {
    flag: 'store',
    ...choice('store', ['corral', 'etcd']),
    help: {
      ...helpForUpRunAndTry(
        "what the central nodes run: Corral's etcd by default, or the real etcd on PATH, version 3.4 or later",
      ),
      check: 'store of a fresh cluster',
    },
    key: { description: "Corral's etcd, or the real etcd on PATH.", example: 'etcd' },
  },
  replace: {
    flag: 'replace',
    ...programMap,
    help: {
      up: 'run your own program, in any language, as the proxy, discovery-service or kv-raft: proxy=./proxy.mjs',
    },
    key: {
      description: 'Your own programs for the components proxy, discovery-service and kv-raft.',
      example: '{ proxy: ./proxy.mjs }',
    },
  },
  failover: {
    flag: 'failover',
    ...choice('mode', ['etcd', 'quick']),
    help: {
      up:
        'behavior when the leader is lost. etcd, the default: requests in flight fail and the election waits ' +
        'for its timeout; quick: requests are retried, a killed leader is replaced immediately, and ' +
        'a leader with a slow disk keeps leading',
      ...helpForRunAndTry('failover mode, as for corral up'),
      check: 'failover mode of a fresh cluster',
    },
    key: { description: 'The behavior when the leader is lost.', example: 'quick' },
  },
  outsideEtcd: {
    flag: 'outside-etcd',
    ...choice('mode', ['redirect', 'keep']),
    help: {
      up:
        'if a cloud-config points fleet, flannel, locksmith or etcdctl at an etcd outside the cluster. redirect, ' +
        "the default: they use the cluster's own etcd; keep: they connect to the outside one",
    },
  },
  allowHostEtcd: {
    flag: 'allow-host-etcd',
    ...toggle,
    help: {
      up: 'start your units on process nodes even if a server, such as your own etcd, listens on localhost:2379 or 4001. They can then change its data',
      ...helpForRunAndTry(
        'start the command even if a server, such as your own etcd, listens on localhost:2379 or 4001. The command can then change its data',
      ),
      check: 'as for corral up, for a fresh cluster',
    },
  },
  set: {
    flag: 'set',
    ...settingMap,
    help: helpForUpRunAndTry(
      'set an etcd flag or environment variable on all members, such as quota-backend-bytes=16777216, or ' +
        'an option of another component: proxy-NAME, discovery.NAME, fleet.NAME, locksmith.NAME or flannel.NAME',
    ),
    key: {
      description: 'Settings of etcd and the other components, by name.',
      example: '{ max-txn-ops: 64 }',
    },
  },
  from: {
    flag: 'from',
    ...text('path'),
    help: helpForUpRunAndTry(
      'start with existing data: an etcd v3 snapshot, or the data directory of a stopped member (etcd 2.0 to ' +
        '3.7, or Corral). The source is not modified',
    ),
  },
  ports: {
    flag: 'port',
    ...portList,
    help: helpForUpRunAndTry(
      'also listen on this localhost port, and forward each connection to a live member',
    ),
    key: { description: 'Ports on localhost that forward to a live member.', example: '[2379]' },
  },
  runtime: {
    flag: 'runtime',
    ...choice('runtime', ['auto', 'process', 'docker']),
    help: {
      up: 'how nodes run. auto, the default, uses containers if Docker and the node image are available',
      ...helpForRunAndTry('how nodes run; the default is process'),
      check: 'runtime of a fresh cluster',
    },
    key: { description: 'Whether nodes are processes or containers.', example: 'docker' },
  },
  subnet: {
    flag: 'subnet',
    ...text('cidr'),
    help: {
      up: 'the IPv4 range of container nodes, such as 172.29.0.0/23. From a wider range, the cluster takes a free /23 (default: a private range that the host does not use)',
      run: 'the IPv4 range of container nodes, as for corral up',
    },
    key: {
      description: 'The IPv4 range of container nodes: a /23, or a wider range to take one from.',
      example: '172.29.0.0/16',
    },
  },
  central: {
    flag: 'central',
    ...count(1, 99),
    help: {
      up: 'number of central nodes (default: 3, or as in the preset)',
      run: 'number of etcd members (default: 3)',
      try: 'number of etcd members (default: 3; 1 with --kubernetes)',
      check: 'number of central nodes in a fresh cluster (default: 3)',
    },
    key: { description: 'The number of central nodes, which are etcd members.', example: '3' },
  },
  workers: {
    flag: 'workers',
    ...count(0, 140),
    help: {
      up: 'number of workers (default: 2, or as in the preset)',
      run: 'number of worker nodes (default: 0)',
    },
    key: { description: 'The number of workers.', example: '2' },
  },
  cloudConfigs: {
    flag: 'cloud-config',
    ...cloudConfigMap,
    help: {
      up: 'the cloud-config for a role (central=FILE, worker=FILE) or for one node (n1=FILE, w2=FILE)',
    },
    key: {
      description: 'The cloud-config file for a role (central, worker) or a node (n1, w2).',
      example: '{ worker: worker.yaml }',
    },
  },
  mount: {
    flag: 'mount',
    ...textList('[nodes=]src:dest'),
    help: {
      up: 'show a host directory or file on a role, a node or all nodes: worker=./app:/opt/app. Read-only unless it ends in :rw',
    },
    key: {
      description:
        'Host files or directories to show on nodes: [ROLE|NODE=]HOST_PATH:NODE_PATH[:rw].',
      example: '[worker=./app:/opt/app]',
    },
  },
  disk: {
    flag: 'disk',
    ...textList('[nodes=]path[:size]'),
    help: {
      up: 'give container nodes a file system on which disk faults and power losses reach any program: worker=/data:512M (default size: 2G)',
    },
    key: {
      description:
        'File systems on which disk faults and power losses reach any program: [NODES=]PATH[:SIZE].',
      example: '[worker=/data:512M]',
    },
  },
  loadImage: {
    flag: 'load-image',
    ...textList('[nodes=]image'),
    help: {
      up: "copy an image from the host's Docker into the Docker of container nodes: worker=myapp:dev",
    },
    key: {
      description:
        "Images to copy from the host's Docker into the nodes' Docker: [ROLE|NODE=]IMAGE.",
      example: '[worker=myapp:dev]',
    },
  },
  publish: {
    flag: 'publish',
    ...textList('[nodes=]port'),
    schema: { ...portList.schema, type: ['string', 'integer'] },
    help: {
      up: "make a node's TCP port reachable on localhost: w1=8080:8000, or worker=8000 for free host ports",
    },
    key: {
      description: 'TCP ports of nodes to offer on localhost: [ROLE|NODE=][HOST_PORT:]PORT.',
      example: '[w1=8080:8000]',
    },
  },
  enableV3: {
    flag: 'enable-v3',
    ...toggle,
    help: {
      up: 'add the v3 API to a cluster created by an older version of Corral; new clusters always have it',
    },
  },
  ignoreUnknown: {
    flag: 'ignore-unknown',
    ...toggle,
    help: { up: 'treat unknown keys in a cloud-config as warnings' },
  },
};

export const optionList: readonly (ClusterOption & { readonly field: OptionField })[] =
  Object.entries(clusterOptions).map(([field, option]) => ({
    ...option,
    field: field as OptionField,
  }));
