// The presets of a cluster: how many nodes it has, where they live, and the cloud-configs that they get without
// any file. Those of the architectures are also files for machines, in examples/architectures.

type Numbers = { readonly central: number; readonly workers: number };

type Architecture = Numbers & {
  /** Why a number cannot be another one. */
  readonly fixed: Readonly<Partial<Record<keyof Numbers, string>>>;
  /** Absent where its nodes can be processes, too. */
  readonly runtime?: 'docker';
};

const usual = { central: 3, workers: 2, fixed: {} };
const oneMachine = 'it is a single machine';

export const architectures: Readonly<Record<Preset, Architecture>> = {
  plain: usual,
  laptop: {
    central: 1,
    workers: 0,
    fixed: { central: oneMachine, workers: oneMachine },
    runtime: 'docker',
  },
  dev: { central: 3, workers: 0, fixed: {} },
  easy: { central: 1, workers: 2, fixed: { central: 'a single machine keeps the data of etcd' } },
  production: usual,
};

/** The numbers that are asked for, but where the preset has others for certain. */
export function fittingNumbers(preset: Preset, { central, workers }: Numbers): Numbers {
  const own = architectures[preset];
  return {
    central: own.fixed.central === undefined ? central : own.central,
    workers: own.fixed.workers === undefined ? workers : own.workers,
  };
}

const start = (...units: readonly string[]): string =>
  units.map((unit) => `    - name: ${unit}.service\n      command: start\n`).join('');

/** For a member of etcd; the addresses that it tells others lead to it from everywhere. */
const member = `    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
`;

/** The only member there is. The others know it by its host name. */
const alone = `    name: n1
    initial-cluster: n1=http://$private_ipv4:2380
${member}`;

/** With the metadata of its machine. */
const fleet = (metadata = ''): string => `  fleet:
${metadata === '' ? '' : `    metadata: ${metadata}\n`}    public-ip: $private_ipv4
    agent_ttl: 10s
  units:
${start('etcd2', 'fleet')}`;

const plain = {
  central: `#cloud-config

coreos:
  etcd2:
    discovery: DISCOVERY_URL
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
`,
  worker: `#cloud-config

coreos:
  etcd2:
    discovery: DISCOVERY_URL
    listen-client-urls: http://$private_ipv4:2379
    proxy: on
`,
} as const;

const laptop = `#cloud-config
# One machine whose Docker engine a laptop uses. Port 2375 has no protection: whoever reaches it is root
# of the machine.
coreos:
  etcd2:
${alone}  units:
${start('etcd2')}    - name: docker-tcp.socket
      command: start
      enable: true
      content: |
        [Unit]
        Description=Docker API

        [Socket]
        ListenStream=2375
        Service=docker.service

        [Install]
        WantedBy=sockets.target
`;

const dev = `#cloud-config
# All machines have this file. As many as the token was made for become members of etcd, the others
# proxies. Each cluster needs a new token.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
${member}${fleet()}`;

const easy = {
  central: `#cloud-config
# The only machine with the data of etcd. Boot it first.
hostname: n1
coreos:
  etcd2:
${alone}  units:
${start('etcd2')}`,
  worker: `#cloud-config
# Any number of machines. Where no name service knows n1, write its address into the URL.
coreos:
  etcd2:
    proxy: on
    initial-cluster: n1=http://n1:2380
    listen-client-urls: http://0.0.0.0:2379
${fleet()}`,
} as const;

const production = {
  central: `#cloud-config
# Three or five machines keep the data of etcd and run services. Each cluster needs a new token, made for
# that number.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
${member}${fleet('role=central')}`,
  worker: `#cloud-config
# Any number of machines, with the token of the central ones. They run jobs.
coreos:
  etcd2:
    proxy: on
    discovery: DISCOVERY_URL
    listen-client-urls: http://0.0.0.0:2379
${fleet('role=worker')}`,
} as const;

/** Besides `plain`, a store alone, they are the architectures of CoreOS's guide. */
export const defaultCloudConfigs = {
  plain,
  laptop: { central: laptop, worker: laptop },
  dev: { central: dev, worker: dev },
  easy,
  production,
} as const;

export type Preset = keyof typeof defaultCloudConfigs;

export const presets = Object.keys(defaultCloudConfigs) as readonly Preset[];

/** The file that a role has where none is given. */
export function builtInName(role: 'central' | 'worker', preset: Preset = 'plain'): string {
  return preset === 'plain' ? `built-in ${role}.yaml` : `built-in ${preset} ${role}.yaml`;
}
