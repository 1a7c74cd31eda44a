// Turns a cluster spec into a plan with names, numbers, addresses and cloud-configs. The plan is
// stored on disk, so that a restarted cluster is the same cluster.
import { createHash } from 'node:crypto';
import { nodeAddress } from '../plan/addresses.js';
import { chooseAgentTtl } from './agent-ttl.js';
import { checkCanAddNode, checkCloudConfigTargets, checkSpec } from './check-spec.js';
import { markCloudConfigNodeSpecific, validateCloudConfig } from '../plan/cloud-config.js';
import {
  findFreeIndex,
  findRoleCloudConfig,
  nodeNumber,
  roles,
  slotName,
} from '../plan/node-slots.js';
import { composeCentralName } from '../plan/compose-plan.js';
import { withComposeContainers } from './compose-changes.js';
import { applyHostnames, nameAddedNode } from './hostnames.js';
import { planNodeRules } from './node-rules.js';
import { inferPreset, planToSpec } from './up-command.js';
import { publicPortUrl, portBehindPublicPort } from '../plan/client-proxy-addresses.js';
import { builtInName, defaultCloudConfigs } from '../plan/presets.js';
import type { Preset } from '../plan/presets.js';
import { buildDiscoveryUrl, parsePublicToken } from '../plan/discovery-url.js';
import {
  requestedSettings,
  planDiscoveryOptions,
  withSettings,
} from '../store-settings/requested-settings.js';
import { withInheritedDefaults, withInitialDefaults } from '../store-settings/defaults-setting.js';
import { outsideEtcdWarnings } from '../store-settings/outside-etcd.js';
import { planBootstrap, planStore } from '../store-settings/store-plan.js';
import { requestedFailover, withFailover } from '../store-settings/failover-setting.js';
import { isV3Requested, getsV3ByDefault, withV3 } from '../store-settings/v3-setting.js';
import type {
  Bootstrap,
  Role,
  CloudConfigFile,
  ClusterSpec,
  NodePlan,
  OutsideEtcd,
  PublicPort,
  ClusterPlan,
  PlanWarning,
  RealEtcd,
} from '../plan/cluster-plan.js';
import { planBareNodeAddresses } from '../plan/bare-ports.js';
import { validateSettings } from '../store-settings/check-settings.js';

type SharedSettings = Pick<
  ClusterPlan,
  'runtime' | 'number' | 'subnet' | 'portBlock' | 'discoveryPort' | 'token'
> &
  Pick<NodePlan, 'automaticAgentTtl'>;

/** Builds the plan of a new cluster. Has no side effects. Throws ClusterError E_CONFIG or E_CLOUD_CONFIG. */
export function makePlan(
  spec: ClusterSpec,
  allocation: {
    readonly number: number;
    readonly subnet?: string;
    readonly portBlock?: number;
    readonly discoveryPort: number;
    readonly token: string;
    readonly createdAt: string;
    readonly etcd?: RealEtcd | undefined;
  },
): { readonly plan: ClusterPlan; readonly warnings: readonly PlanWarning[] } {
  checkSpec(spec);
  checkCloudConfigTargets(spec);
  const { automaticAgentTtl, warnings: ttlWarnings } = chooseAgentTtl(spec);
  const warnings = [...ttlWarnings];
  if (spec.central % 2 === 0) {
    const oddCount = spec.central - 1;
    warnings.push({
      text: `${spec.central} central nodes tolerate no more failures than ${oddCount}: an odd number is recommended`,
    });
  }
  const { runtime = 'process', outsideEtcd = 'redirect' } = spec;
  if (runtime === 'process' && spec.subnet !== undefined)
    warnings.push({
      text: `the subnet ${spec.subnet} is ignored, because process nodes use loopback addresses`,
    });
  // The original discovery service only accepts tokens of 32 hexadecimal digits.
  const ownToken =
    spec.replace?.['discovery-service'] === undefined
      ? allocation.token
      : createHash('md5').update(allocation.token).digest('hex');
  const shared = { ...allocation, token: ownToken, runtime, automaticAgentTtl };
  const members = Array.from({ length: spec.central }, (_, i) =>
    planNode(spec, 'central', i + 1, shared),
  );
  const nodes = spec.store === 'etcd' ? members : withInitialDefaults(members);
  for (let i = 1; i <= spec.workers; i += 1) {
    nodes.push(planNode(spec, 'worker', i, shared));
  }
  for (const node of nodes) {
    warnings.push(...validateCloudConfig(node, spec));
  }
  const namedNodes = applyHostnames(nodes);
  const { bootstrap, ...stores } = planStores(
    namedNodes,
    buildDiscoveryUrl(shared),
    allocation.etcd !== undefined,
    outsideEtcd,
  );
  warnings.push(...stores.warnings, ...validateSettings(stores.nodes, spec));
  const token = bootstrap.by === 'discovery' ? parsePublicToken(bootstrap.url) : undefined;
  const plan: ClusterPlan = {
    schema: 1,
    name: spec.name,
    runtime,
    number: allocation.number,
    ...(allocation.subnet === undefined ? {} : { subnet: allocation.subnet }),
    ...(runtime === 'docker' && spec.subnet !== undefined && { requestedSubnet: spec.subnet }),
    ...(allocation.portBlock === undefined ? {} : { portBlock: allocation.portBlock }),
    discoveryPort: allocation.discoveryPort,
    ...planDiscoveryOptions(spec),
    token: ownToken,
    publicTokens: token === undefined || token === ownToken ? [] : [token],
    size: spec.central,
    meeting: bootstrap,
    outsideEtcd,
    ...(spec.allowHostEtcd === true && { allowHostEtcd: true }),
    nodes: stores.nodes,
    ...planRoleCloudConfigs(spec, shared),
    createdAt: allocation.createdAt,
    ...(allocation.etcd === undefined ? {} : { etcd: allocation.etcd }),
    ...(spec.replace && { replace: spec.replace }),
    ...(spec.ports === undefined ? {} : { ports: spec.ports }),
    ...planNodeRules(spec),
    ...(spec.clusterFile === undefined ? {} : { clusterFile: spec.clusterFile }),
  };
  for (const node of plan.nodes)
    warnings.push(...outsideEtcdWarnings(plan, node).map((text) => ({ text })));
  return { plan: withComposeContainers(plan, spec), warnings: deduplicateWarnings(warnings) };
}

/**
 * Plans an additional node in the next free slot of its role. Its cloud-config is `nodeFile` if that is given,
 * and otherwise the file of its role.
 */
export function planAddedNode(plan: ClusterPlan, role: Role, nodeFile?: CloudConfigFile): NodePlan {
  checkCanAddNode(plan, role, nodeFile);
  const index = findFreeIndex(plan.nodes, role);
  // Do not reuse the role's cloud-config for bare nodes (which have a `portBlock`), because each bare node's
  // file contains that node's own ports.
  const roleFile = plan.portBlock === undefined ? findRoleCloudConfig(plan, role) : undefined;
  const cloudConfigs = { [role]: roleFile, [slotName(role, index)]: nodeFile };
  const preset = inferPreset(planToSpec(plan));
  const spec = {
    name: plan.name,
    central: 0,
    workers: 0,
    cloudConfigs,
    preset,
    enableV3: isV3Requested(plan),
    failover: requestedFailover(plan),
    // Copy the first member's settings. The members' settings may differ after an unfinished rollout.
    set: requestedSettings({ ...plan, nodes: centralNodes(plan.nodes).slice(0, 1) }),
    ignoreUnknown: true,
  };
  const shared = { ...plan, automaticAgentTtl: plan.nodes[0]?.automaticAgentTtl };
  const node = withInheritedDefaults(
    plan,
    nameAddedNode(planNode(spec, role, index, shared), plan),
  );
  return withStoreOverrides(
    node,
    plan.meeting,
    centralNodes([...plan.nodes, node]),
    plan.outsideEtcd,
  ).node;
}

function planStores(
  nodes: readonly NodePlan[],
  localDiscoveryUrl: string,
  isRealEtcd: boolean,
  outsideEtcd: OutsideEtcd,
): {
  readonly nodes: readonly NodePlan[];
  readonly bootstrap: Bootstrap;
  readonly warnings: readonly PlanWarning[];
} {
  const central = centralNodes(nodes);
  const { bootstrap, warnings } = isRealEtcd
    ? { bootstrap: { by: 'names' } as const, warnings: [] }
    : planBootstrap(central, localDiscoveryUrl, outsideEtcd);
  const planned = nodes.map((node) => withStoreOverrides(node, bootstrap, central, outsideEtcd));
  return {
    nodes: planned.map(({ node }) => node),
    bootstrap,
    warnings: [...warnings, ...planned.flatMap((result) => result.warnings)],
  };
}

/** Returns the node with the etcd settings that it needs in addition to its cloud-config. */
export function withStoreOverrides(
  node: NodePlan,
  bootstrap: Bootstrap,
  central: readonly NodePlan[],
  outsideEtcd: OutsideEtcd = 'keep',
): { readonly node: NodePlan; readonly warnings: readonly PlanWarning[] } {
  const { store, warnings } = planStore(node, bootstrap, central, outsideEtcd);
  return { node: { ...node, store }, warnings };
}

export function centralNodes(nodes: readonly NodePlan[]): readonly NodePlan[] {
  return nodes.filter(({ role }) => role === 'central');
}

/** The cluster numbers 2 to 250, starting at one that is derived from a hash of `name`. */
export function candidateClusterNumbers(name: string): readonly number[] {
  const first = createHash('sha256').update(name).digest().readUInt32BE(0) % 249;
  return Array.from({ length: 249 }, (_, i) => 2 + ((first + i) % 249));
}

function planNode(spec: ClusterSpec, role: Role, index: number, shared: SharedSettings): NodePlan {
  const number = nodeNumber(role, index);
  const slot = slotName(role, index);
  const { workers } = spec.composeProject ?? {};
  const name =
    (workers && (role === 'central' ? composeCentralName : workers[index - 1]?.name)) ?? slot;
  const machineId = createHash('md5').update(`${spec.name}/${name}`).digest('hex');
  const nodeFile = spec.cloudConfigs[slot];
  const userFile = nodeFile ?? spec.cloudConfigs[role];
  const bare =
    shared.portBlock === undefined ? undefined : planBareNodeAddresses(shared.portBlock, number);
  const memberPorts = bare?.barePorts ?? spec.memberPorts;
  const cloudConfig =
    userFile ?? withMemberPorts(builtInCloudConfig(role, shared, spec.preset), memberPorts);
  const address = nodeAddress(shared.runtime, shared.number, number, shared.subnet);
  // By default, CoreOS names a member after its machine ID. With a built-in cloud-config, use the
  // node's name instead.
  const nameSetting = userFile === undefined ? { ETCD_NAME: name } : {};
  const publicProxy = role === 'central' ? spec.openDoors?.[index - 1] : undefined;
  const environment = { ...nameSetting, ...publicProxyEnvironment(address, publicProxy) };
  const identity = { name, role, number, address, hostname: name, machineId };
  const baseNode = {
    ...identity,
    ...bare,
    cloudConfig,
    environment,
    ...(shared.automaticAgentTtl !== undefined && { automaticAgentTtl: shared.automaticAgentTtl }),
    ...(publicProxy && { openDoor: publicProxy }),
  };
  const node = nodeFile === undefined ? baseNode : markCloudConfigNodeSpecific(baseNode);
  const configured = withSettings(node, { ...spec.set, ...spec.setByNode?.[slot] });
  if (spec.store === 'etcd') return configured;
  return withCorralOptions(configured, {
    ...spec,
    enableV3: spec.enableV3 ?? getsV3ByDefault(node),
  });
}

function withMemberPorts(
  file: CloudConfigFile,
  memberPorts: ClusterSpec['memberPorts'],
): CloudConfigFile {
  if (memberPorts === undefined) return file;
  const text = file.text
    .replace(/:2379$/gm, `:${memberPorts.client}`)
    .replace(/:2380$/gm, `:${memberPorts.peer}`);
  return { ...file, text };
}

function publicProxyEnvironment(
  address: string,
  publicPort: PublicPort | undefined,
): Readonly<Record<string, string>> {
  if (publicPort === undefined) return {};
  return {
    ETCD_LISTEN_CLIENT_URLS: `http://${address}:${portBehindPublicPort}`,
    ETCD_ADVERTISE_CLIENT_URLS: publicPortUrl(publicPort),
  };
}

/** Applies the v3 and failover options to a node. Only Corral's etcd supports them. */
export function withCorralOptions(
  node: NodePlan,
  { enableV3, failover }: Pick<ClusterSpec, 'enableV3' | 'failover'>,
): NodePlan {
  const configured = enableV3 === true ? withV3(node) : node;
  return failover === undefined ? configured : withFailover(configured, failover);
}

/** Returns the spec's cloud-config for the role, or else that of its preset. Undefined if the spec has neither. */
export function requestedCloudConfig(
  { cloudConfigs, preset }: Pick<ClusterSpec, 'cloudConfigs' | 'preset'>,
  role: Role,
  plan: SharedSettings,
): CloudConfigFile | undefined {
  return cloudConfigs[role] ?? (preset && builtInCloudConfig(role, plan, preset));
}

/** Records the files that `spec` requests for the roles, in addition to those that `plan` has. */
export function planRoleCloudConfigs(
  spec: ClusterSpec,
  plan: SharedSettings & Pick<ClusterPlan, 'roleCloudConfigs'>,
): Pick<ClusterPlan, 'roleCloudConfigs'> {
  const files = roles.flatMap((role) => {
    const file = requestedCloudConfig(spec, role, plan) ?? plan.roleCloudConfigs?.[role];
    return file === undefined ? [] : [[role, file] as const];
  });
  return files.length === 0 ? {} : { roleCloudConfigs: Object.fromEntries(files) };
}

export function builtInCloudConfig(
  role: Role,
  shared: SharedSettings,
  preset: Preset = 'plain',
): CloudConfigFile {
  const text = defaultCloudConfigs[preset][role].replaceAll(
    'DISCOVERY_URL',
    buildDiscoveryUrl(shared),
  );
  return { file: builtInName(role, preset), text };
}

function deduplicateWarnings(warnings: readonly PlanWarning[]): PlanWarning[] {
  return [...new Map(warnings.map((warning) => [warning.text, warning])).values()];
}
