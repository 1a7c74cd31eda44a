// The table of a service's keys, with what Corral does with each. A key that is missing here is rejected, so that a
// newer Compose cannot add one that is dropped silently. The reference's list is generated from this table.

/** The part of Docker's "create container" request that a key is copied to. */
type RequestPart = 'config' | 'host' | 'numeric-host';

export type KeyTreatment =
  /** The value needs no conversion, and becomes the request's `field`. */
  | { readonly kind: 'copied'; readonly part: RequestPart; readonly field: string }
  /** `translateProject` converts the value. */
  | { readonly kind: 'translated' }
  /** The key decides how `provideImages` gets the image. */
  | { readonly kind: 'image' }
  /** Compose applies the key while it reads the file, or the key only concerns Compose's own terminal. */
  | { readonly kind: 'resolved' }
  | { readonly kind: 'ignored'; readonly reason: string }
  | {
      readonly kind: 'rejected';
      readonly reason: string;
      readonly remedy: string;
      /** The values that only cause a warning, each with its reason. */
      readonly ignoredValues?: Readonly<Record<string, string>>;
    };

const copied = (part: RequestPart, field: string) => ({ kind: 'copied', part, field }) as const;
const ignored = (reason: string) => ({ kind: 'ignored', reason }) as const;
const rejected = (reason: string, remedy: string) =>
  ({ kind: 'rejected', reason, remedy }) as const;
const translated = { kind: 'translated' } as const;
const image = { kind: 'image' } as const;
const resolved = { kind: 'resolved' } as const;

const ownNode = rejected(
  'each container has a node of its own',
  'remove it, and connect to other services by name',
);
const noHooks = rejected(
  'Corral does not run hooks',
  'move the command into the entrypoint, or into a one-shot service',
);
export const noDevices = rejected("a node has none of the host's devices", 'remove it');
export const noDocker = rejected(
  "a container cannot use the host's Docker, sockets or devices",
  'remove it, or give the service a profile so that it does not start',
);
const unknownKey: KeyTreatment = rejected('Corral cannot translate this key', 'remove it');

/** Keep the order of the copied keys. It is part of a container's version, so a change would replace containers. */
export const serviceKeys = {
  command: copied('config', 'Cmd'),
  entrypoint: copied('config', 'Entrypoint'),
  user: copied('config', 'User'),
  working_dir: copied('config', 'WorkingDir'),
  hostname: copied('config', 'Hostname'),
  domainname: copied('config', 'Domainname'),
  labels: copied('config', 'Labels'),
  tty: copied('config', 'Tty'),
  stdin_open: copied('config', 'OpenStdin'),
  stop_signal: copied('config', 'StopSignal'),
  cap_add: copied('host', 'CapAdd'),
  cap_drop: copied('host', 'CapDrop'),
  group_add: copied('host', 'GroupAdd'),
  init: copied('host', 'Init'),
  read_only: copied('host', 'ReadonlyRootfs'),
  security_opt: copied('host', 'SecurityOpt'),
  cpuset: copied('host', 'CpusetCpus'),
  dns_search: copied('host', 'DnsSearch'),
  dns_opt: copied('host', 'DnsOptions'),
  oom_kill_disable: copied('host', 'OomKillDisable'),
  annotations: copied('host', 'Annotations'),
  mem_limit: copied('numeric-host', 'Memory'),
  mem_reservation: copied('numeric-host', 'MemoryReservation'),
  memswap_limit: copied('numeric-host', 'MemorySwap'),
  mem_swappiness: copied('numeric-host', 'MemorySwappiness'),
  shm_size: copied('numeric-host', 'ShmSize'),
  cpu_shares: copied('numeric-host', 'CpuShares'),
  cpu_period: copied('numeric-host', 'CpuPeriod'),
  cpu_quota: copied('numeric-host', 'CpuQuota'),
  pids_limit: copied('numeric-host', 'PidsLimit'),

  configs: translated,
  container_name: translated,
  cpus: translated,
  depends_on: translated,
  deploy: translated,
  environment: translated,
  expose: translated,
  extra_hosts: translated,
  healthcheck: translated,
  links: translated,
  networks: translated,
  ports: translated,
  restart: translated,
  scale: translated,
  secrets: translated,
  stop_grace_period: translated,
  sysctls: translated,
  tmpfs: translated,
  ulimits: translated,
  volumes: translated,

  build: image,
  image,
  platform: image,
  pull_policy: image,

  attach: resolved,
  env_file: resolved,
  label_file: resolved,
  profiles: resolved,

  develop: ignored('Corral does not watch files'),
  dns: ignored("the node's resolver is used, which knows the services"),
  logging: ignored("the output goes to the node's journal"),
  oom_score_adj: ignored("the node's score applies"),

  privileged: rejected(
    'a node is not privileged itself',
    'remove it, and list what the service needs in cap_add',
  ),
  network_mode: {
    ...ownNode,
    ignoredValues: { bridge: "all services are on the cluster's network" },
  },
  ipc: {
    ...ownNode,
    ignoredValues: {
      private: 'that is the default',
      shareable: 'no other container is on the node',
    },
  },
  pid: ownNode,
  uts: ownNode,
  external_links: ownNode,
  volumes_from: { ...ownNode, remedy: 'mount the same named volumes in both services' },
  devices: noDevices,
  gpus: noDevices,
  use_api_socket: noDocker,
  post_start: noHooks,
  pre_stop: noHooks,
} as const satisfies Readonly<Record<string, KeyTreatment>>;

const treatments = new Map<string, KeyTreatment>(Object.entries(serviceKeys));

export function getTreatment(key: string, value: unknown): KeyTreatment {
  const treatment = treatments.get(key) ?? unknownKey;
  const values = treatment.kind === 'rejected' ? (treatment.ignoredValues ?? {}) : {};
  const [, reason] = Object.entries(values).find(([other]) => other === value) ?? [];
  return reason === undefined ? treatment : ignored(reason);
}

/** Returns the keys that are copied to `part`, each with its field there. */
export function listCopiedFields(part: RequestPart): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...treatments].flatMap(([key, treatment]) =>
      treatment.kind === 'copied' && treatment.part === part ? [[key, treatment.field]] : [],
    ),
  );
}
