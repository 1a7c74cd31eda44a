// Applies a changed cloud-config at a node's next start, keeping its etcd data. If the new file
// cannot be used, that is reported and the last valid version stays in effect.
import { ClusterError } from '@corral/kit';
import { checkCentralNodes } from './central-check.js';
import {
  hasUnknownKeys,
  hostnameOf,
  inspectCloudConfig,
  placeOf,
  readCloudConfig,
} from '../plan/cloud-config.js';
import { mapUrls, nodeUrls } from '../store-settings/store-urls.js';
import {
  askedCloudConfig,
  centralOf,
  meetingOf,
  sharedHostname,
  withAskedSettings,
  withStore,
} from './plan.js';
import type { CloudConfigFile, ClusterPlan, ClusterSpec, NodePlan } from '../plan/cluster-plan.js';
import { loopbackWarnings } from './loopback.js';
import { storeVariables } from '../store-settings/store-settings.js';
import { inspectSettings, withSet } from '../store-settings/asked-settings.js';
import { failoverOf } from '../store-settings/failover-setting.js';
import { servesV3 } from '../store-settings/v3-setting.js';
import { specOf, upCommand } from './up-command.js';

export type Renewed = { readonly node: NodePlan; readonly warnings: readonly string[] };

/**
 * A member cannot change these settings, because its peers identify it by them and it finds its
 * data through them.
 */
const lasting = ['ETCD_DATA_DIR', 'ETCD_WAL_DIR', 'ETCD_LISTEN_PEER_URLS'] as const;

/** Returns the node with the current contents of its cloud-config file. */
export function renewNode(plan: ClusterPlan, node: NodePlan): Renewed {
  const { file, path, text } = node.cloudConfig;
  if (path === undefined) return { node, warnings: [] };
  try {
    const now = readCloudConfig(file, path);
    return now.text === text ? { node, warnings: [] } : withCloudConfig(plan, node, now);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const kept = `${node.name} keeps its previous cloud-config`;
    return { node, warnings: [`${error.message}; ${kept}`] };
  }
}

/** Gives an existing node a different cloud-config. Throws ClusterError E_CLOUD_CONFIG. */
export function withCloudConfig(
  plan: ClusterPlan,
  node: NodePlan,
  cloudConfig: CloudConfigFile,
): Renewed {
  const changed = { ...node, cloudConfig };
  // Reject unknown keys as `up` does, unless the node's previous file already had some.
  const warnings = inspectCloudConfig(changed, { ignoreUnknown: hasUnknownKeys(node) });
  const hostname = hostnameOf(changed);
  const others = plan.nodes.filter(({ name, role }) => role === node.role && name !== node.name);
  if (hostname !== '' && others.length > 0) throw sharedHostname(changed, others.length + 1);
  const named = hostname === '' ? changed : { ...changed, hostname };
  const central = centralOf(plan.nodes).map((one) => (one.name === node.name ? named : one));
  const told = withStore(named, meetingOf(plan), central);
  if (node.role === 'central') checkCentralNodes({ nodes: [told.node] });
  checkPublished(told.node, plan);
  const same = node.role === 'central' ? identityOf(node, told.node) : {};
  return {
    node: { ...told.node, store: { ...told.node.store, ...same } },
    warnings: [
      ...[...warnings, ...told.warnings].map(({ text }) => text),
      ...(plan.runtime === 'process' ? loopbackWarnings(changed) : []),
      ...Object.keys(same).map(
        (name) => `${placeOf(named, name)} a member that already has data keeps its ${name}`,
      ),
    ],
  };
}

/** Returns the old values of the `identityVariables` that the new file would change. */
function identityOf(was: NodePlan, is: NodePlan): Readonly<Record<string, string>> {
  const [before, now] = [storeVariables(was), storeVariables(is)];
  const meant = (value = ''): string => mapUrls(value, is.address);
  return Object.fromEntries(
    lasting
      .filter((name) => meant(before?.get(name)) !== meant(now?.get(name)))
      .map((name) => [name, before?.get(name) ?? '']),
  );
}

/** A container's published ports are fixed when it is created, so one of the client ports must be among them. */
function checkPublished(node: NodePlan, plan: ClusterPlan): void {
  const { published } = node;
  const ports = nodeUrls(node).client.map((url) => new URL(url).port);
  if (published === undefined || ports.length === 0) return;
  if (ports.some((port) => published[port] !== undefined)) return;
  const place = placeOf(node, 'ETCD_LISTEN_CLIENT_URLS');
  const message = `${place} the container of ${node.name} does not publish port ${ports.join(', ')}`;
  const { cloudConfigs, ...spec } = specOf(plan);
  const asked = { ...spec, cloudConfigs: { ...cloudConfigs, [node.role]: node.cloudConfig } };
  throw new ClusterError('E_CLOUD_CONFIG', message, {
    remedies: [`${upCommand(asked, '--recreate')}  # deletes its data`],
  });
}

/** Applies the requested files and settings to the plan of a stopped cluster. Throws ClusterError. */
export function withCloudConfigs(
  plan: ClusterPlan,
  spec: ClusterSpec,
): { readonly plan: ClusterPlan; readonly warnings: readonly string[] } {
  const warnings = new Set<string>();
  const { failover } = spec;
  const asked = {
    enableV3: spec.enableV3 === true && !servesV3(plan),
    failover: failover === failoverOf(plan) ? undefined : failover,
  };
  const before = plan.nodes.map((node) => {
    const told = withAskedSettings(node, asked);
    return spec.set === undefined ? told : withSet(told, spec.set);
  });
  const nodes = before.map((node): NodePlan => {
    const file = askedCloudConfig(spec, node.role, plan);
    if (file === undefined || spec.kept?.includes(node.role) === true) return node;
    if (file.text === node.cloudConfig.text) return { ...node, cloudConfig: file };
    // If another version of Corral wrote the built-in file differently, keep it, because the user
    // has changed nothing.
    const isBuiltIn = spec.cloudConfigs[node.role] === undefined;
    if (isBuiltIn && file.file === node.cloudConfig.file) return node;
    const renewed = withCloudConfig(plan, node, file);
    for (const one of renewed.warnings) warnings.add(one);
    return renewed.node;
  });
  for (const { text } of inspectSettings(nodes, { ...spec, from: plan.data?.path }))
    warnings.add(text);
  const { ports } = spec;
  return { plan: { ...plan, nodes, ...(ports && { ports }) }, warnings: [...warnings] };
}
