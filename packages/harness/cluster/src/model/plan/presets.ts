// The cluster presets: their node counts, their runtime and their built-in cloud-configs. The
// cloud-configs of the CoreOS architectures are also in examples/architectures, for use on real
// machines.

type NodeCounts = { readonly central: number; readonly workers: number };

type PresetLayout = NodeCounts & {
  /** The node counts that the user cannot change, each with the reason. */
  readonly fixed: Readonly<Partial<Record<keyof NodeCounts, string>>>;
  /** Set if the preset requires containers. Otherwise its nodes can also be processes. */
  readonly runtime?: 'docker';
};

const defaultLayout = { central: 3, workers: 2, fixed: {} };
const singleMachineReason = 'it is a single machine';

export const presetLayouts: Readonly<Record<Preset, PresetLayout>> = {
  plain: defaultLayout,
  laptop: {
    central: 1,
    workers: 0,
    fixed: { central: singleMachineReason, workers: singleMachineReason },
    runtime: 'docker',
  },
  dev: { central: 3, workers: 0, fixed: {} },
  easy: { central: 1, workers: 2, fixed: { central: "a single machine stores etcd's data" } },
  production: defaultLayout,
};

/** Returns the requested node counts, but uses the preset's value for any count that the user cannot change. */
export function constrainNodeCounts(preset: Preset, { central, workers }: NodeCounts): NodeCounts {
  const layout = presetLayouts[preset];
  return {
    central: layout.fixed.central === undefined ? central : layout.central,
    workers: layout.fixed.workers === undefined ? workers : layout.workers,
  };
}

const formatStartedUnits = (...units: readonly string[]): string =>
  units.map((unit) => `    - name: ${unit}.service\n      command: start\n`).join('');

/** The URL settings of an etcd member. The advertised addresses are reachable from every node. */
const memberUrls = `    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
`;

/** The settings of a single-member cluster. The other nodes find the member by its hostname. */
const singleMember = `    name: n1
    initial-cluster: n1=http://$private_ipv4:2380
${memberUrls}`;

const fleetSection = (metadata = ''): string => `  fleet:
${metadata === '' ? '' : `    metadata: ${metadata}\n`}    public-ip: $private_ipv4
    agent_ttl: 10s
  units:
${formatStartedUnits('etcd2', 'fleet')}`;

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
# A single machine that serves as the Docker host of a laptop. Port 2375 is not protected: anyone who can
# reach it has root access to the machine.
coreos:
  etcd2:
${singleMember}  units:
${formatStartedUnits('etcd2')}    - name: docker-tcp.socket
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
# All machines use this file. The size of the discovery token decides how many become etcd members; the
# rest become proxies. Each cluster needs a new token.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
${memberUrls}${fleetSection()}`;

/** CoreOS's example units for this architecture use etcd's legacy port, 4001. */
const easyClientUrls = 'http://0.0.0.0:2379,http://0.0.0.0:4001';

const easy = {
  central: `#cloud-config
# The only machine that stores etcd's data. Boot it first.
hostname: n1
coreos:
  etcd2:
${singleMember.replace('http://0.0.0.0:2379', easyClientUrls)}  units:
${formatStartedUnits('etcd2')}`,
  worker: `#cloud-config
# For any number of machines. If the name n1 does not resolve, put its address in the URL.
coreos:
  etcd2:
    proxy: on
    initial-cluster: n1=http://n1:2380
    listen-client-urls: ${easyClientUrls}
${fleetSection()}`,
} as const;

const production = {
  central: `#cloud-config
# Three or five machines store etcd's data and run services. Each cluster needs a new discovery token of
# that size.
coreos:
  etcd2:
    discovery: DISCOVERY_URL
${memberUrls}${fleetSection('role=central')}`,
  worker: `#cloud-config
# For any number of machines that run jobs. Use the same discovery token as the central machines.
coreos:
  etcd2:
    proxy: on
    discovery: DISCOVERY_URL
    listen-client-urls: http://0.0.0.0:2379
${fleetSection('role=worker')}`,
} as const;

/** `plain` runs only etcd. The other presets are the architectures from CoreOS's guide. */
export const defaultCloudConfigs = {
  plain,
  laptop: { central: laptop, worker: laptop },
  dev: { central: dev, worker: dev },
  easy,
  production,
} as const;

export type Preset = keyof typeof defaultCloudConfigs;

export const presets = Object.keys(defaultCloudConfigs) as readonly Preset[];

export function builtInName(role: 'central' | 'worker', preset: Preset = 'plain'): string {
  return preset === 'plain' ? `built-in ${role}.yaml` : `built-in ${preset} ${role}.yaml`;
}
