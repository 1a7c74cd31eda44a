// A cloud-config that has changed since its node was started: the next start takes it, and the store
// keeps its data. What cannot be taken is said, and the last good text goes on to count.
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

/** By these the others know a member, and it its data. */
const lasting = ['ETCD_DATA_DIR', 'ETCD_WAL_DIR', 'ETCD_LISTEN_PEER_URLS'] as const;

/** The node as its file is now. */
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

/** A node that is there, with another cloud-config. Throws ClusterError E_CLOUD_CONFIG. */
export function withCloudConfig(
  plan: ClusterPlan,
  node: NodePlan,
  cloudConfig: CloudConfigFile,
): Renewed {
  const changed = { ...node, cloudConfig };
  // A mistake in a key is refused as `up` does it, unless the cluster lives with such keys.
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

/** The settings that a member keeps, where its new file says something else. */
function identityOf(was: NodePlan, is: NodePlan): Readonly<Record<string, string>> {
  const [before, now] = [storeVariables(was), storeVariables(is)];
  const meant = (value = ''): string => mapUrls(value, is.address);
  return Object.fromEntries(
    lasting
      .filter((name) => meant(before?.get(name)) !== meant(now?.get(name)))
      .map((name) => [name, before?.get(name) ?? '']),
  );
}

/** A container has the ports that it was made with. */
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

/** The plan of a cluster that is stopped, with the files and the settings that are asked for. Throws ClusterError. */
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
    // A built-in file that another version of Corral has written differently: the user has changed nothing.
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
