// Rolls out `--set` options to a running cluster, one component and one node at a time. The caller
// has validated them.
import { ClusterError } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { DiscoveryHandle, NodeHandle } from '../../model/runtime/runtime.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { NodeStatus } from '../../model/status/status.js';
import {
  mergeOptions,
  selectSettings,
  services,
  splitSettingName,
} from '../../model/store-settings/component-options.js';
import type { Setting } from '../../model/store-settings/component-options.js';
import type { RolloutEnvironment } from '../rollout/environment.js';
import { runRollout } from '../rollout/rollout.js';
import { waitForDebuggers } from '../rollout/wait-for-debuggers.js';
import { findComponent, runsOn } from '../../model/installation/components.js';
import { restartDiscovery } from './restart-discovery.js';
import { SettingsChange, describeSettings } from './settings-change.js';

type SettingsEnvironment = RolloutEnvironment & {
  readonly discovery: DiscoveryHandle;
  readonly getPlan: () => ClusterPlan;
  readonly setPlan: (plan: ClusterPlan) => Promise<void>;
};

/** Applies `settings`, one component at a time. Throws ClusterError as `rollOutCode` does. */
export async function rollOutSettings(
  settings: readonly Setting[],
  rolloutEnv: SettingsEnvironment,
): Promise<void> {
  const prefixes = new Set(settings.map(([name]) => splitSettingName(name).component));
  for (const prefix of prefixes) {
    await waitForDebuggers(rolloutEnv);
    if (rolloutEnv.signal.aborted) return;
    const selected = selectSettings(settings, prefix);
    if (prefix === 'discovery') await changeDiscovery(selected, rolloutEnv);
    else await changeNodes(prefix, selected, rolloutEnv);
  }
}

async function changeNodes(
  prefix: string,
  settings: readonly Setting[],
  rolloutEnv: SettingsEnvironment,
): Promise<void> {
  const { getHandle, getPlan, setPlan, emit, signal } = rolloutEnv;
  const savePlan = ({ plan: node }: NodeHandle): Promise<void> => {
    const nodes = getPlan().nodes.map((other) => (other.name === node.name ? node : other));
    return setPlan({ ...getPlan(), nodes });
  };
  const component = findComponent(services.get(prefix)?.program ?? 'etcd2');
  const change = new SettingsChange(component, settings, savePlan);
  const needsRestart = (node: NodeStatus): boolean =>
    node.state === 'running' &&
    node.removed !== true &&
    node.damage === undefined &&
    runsOn(component, node) &&
    (prefix !== 'proxy' || node.role === 'worker');
  const visited = new Set<string>();
  let nodes: readonly NodeStatus[];
  // Repeat until no node needs a restart. A node that comes back up during a rollout has booted with the old
  // settings.
  for (;;) {
    const status = await rolloutEnv.status();
    nodes = status.nodes.filter(
      ({ name, role }) => !change.hasRestarted(name) && (prefix !== 'store' || role === 'central'),
    );
    rejectPausedNodes(nodes, status.name, change);
    const names = nodes
      .filter((node) => needsRestart(node) && !visited.has(node.name))
      .map(({ name }) => name);
    if (names.length === 0) break;
    await runRollout(change, { names }, rolloutEnv);
    if (signal.aborted) return;
    for (const name of names) visited.add(name);
  }
  await Promise.all(nodes.map(({ name }) => change.install(getHandle(name))));
  for (const { name } of nodes) await savePlan(getHandle(name));
  if (visited.size > 0 || !services.has(prefix)) return;
  const text = `no node runs ${component.program}: ${change.title} applies when it starts`;
  emit({ kind: 'warning', text });
}

/**
 * Throws ClusterError E_FAILED if a node is paused. That node would resume without a boot, and keep its old
 * settings.
 */
function rejectPausedNodes(
  nodes: readonly NodeStatus[],
  cluster: string,
  { title }: SettingsChange,
): void {
  const paused = nodes.find(({ state }) => state === 'paused');
  if (paused === undefined) return;
  throw new ClusterError('E_FAILED', `${paused.name} is paused, and cannot be given ${title}`, {
    remedies: [`corral fault heal ${paused.name}${nameFlag(cluster)}  # then try again`],
  });
}

async function changeDiscovery(
  settings: readonly Setting[],
  rolloutEnv: SettingsEnvironment,
): Promise<void> {
  const { discovery, getPlan, setPlan } = rolloutEnv;
  const previous = getPlan().discoveryOptions;
  const discoveryOptions = mergeOptions(previous, settings);
  const previousText = describeSettings(settings.map(([name]) => [name, previous?.[name] ?? '']));
  const change = {
    title: `discovery-service with ${describeSettings(settings)}`,
    noun: 'configuration',
    summary: `${previousText} → ${describeSettings(settings)}`,
    apply: () => discovery.setOptions?.(discoveryOptions),
    undo: () => discovery.setOptions?.(previous),
  } as const;
  await restartDiscovery(change, discovery, rolloutEnv);
  await setPlan({ ...getPlan(), discoveryOptions });
}
