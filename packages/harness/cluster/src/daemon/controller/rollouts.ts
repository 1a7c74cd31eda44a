// Queues the rollouts of code, settings and systems, and gives them access to the cluster.
import { ClusterError } from '@corral/kit';
import { rollOutCode, rollOutDiscovery } from '../dev/code-rollout.js';
import { findUnit } from '../../model/installation/components.js';
import { rollOutSettings } from '../dev/settings-rollout.js';
import type { Setting } from '../../model/store-settings/component-options.js';
import type { CodeRolloutReport, CodeRolloutRequest } from '../dev/code-rollout.js';
import type { RolloutCaller, RolloutEnvironment } from '../rollout/environment.js';
import type { NodeInfo, NodeHandle } from '../../model/runtime/runtime.js';
import { withoutProblems } from '../../model/status/status.js';
import type { UpgradeReport, UpgradeRequest } from '../upgrade/upgrade-nodes.js';
import type { ControllerParts } from './parts.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';

/** Deploys code from a working tree, or removes such code. See `rollOutCode`. */
export async function changeCode(
  parts: ControllerParts,
  request: CodeRolloutRequest,
  context: RolloutCaller,
): Promise<CodeRolloutReport> {
  const { options, nodes, changes } = parts;
  const { runtime } = options;
  const { name, etcd } = nodes.plan;
  if (etcd !== undefined && request.component.program === 'etcd2' && request.text !== undefined) {
    const message = `"${name}" runs etcd ${etcd.version}, so none of its nodes would run this code`;
    const remedies = ["choose a cluster that runs Corral's etcd: -n NAME"] as const;
    throw new ClusterError('E_CONFIG', message, { remedies });
  }
  const rolloutEnv = createRolloutEnvironment(parts, context);
  const warn = (text: string): void => rolloutEnv.emit({ kind: 'warning', text });
  const rollOut = (): Promise<CodeRolloutReport> =>
    request.component.renewal.by === 'cluster'
      ? rollOutDiscovery(request, runtime.discovery, rolloutEnv)
      : rollOutCode(request, rolloutEnv);
  if (request.text === undefined) return changes.runReset(rollOut, warn);
  const report = await changes.run(rollOut);
  if (request.inspect !== true) return report;
  const names = report.nodes.map(({ node }) => node);
  const inspectors = await parts.inspectors.describeAll(names, warn, findUnit(request.component));
  return { ...report, inspectors };
}

/** See `rollOutSettings`. */
export function changeSettings(
  parts: ControllerParts,
  settings: readonly Setting[],
  context: RolloutCaller,
): Promise<void> {
  const { options, nodes, changes } = parts;
  return changes.run(() =>
    rollOutSettings(settings, {
      ...createRolloutEnvironment(parts, context),
      discovery: options.runtime.discovery,
      getPlan: () => nodes.plan,
      setPlan: (plan) => nodes.setPlan(plan),
    }),
  );
}

export function changeSystem(
  parts: ControllerParts,
  request: UpgradeRequest,
  context: RolloutCaller,
): Promise<UpgradeReport> {
  const { nodes, changes, upgrades } = parts;
  return changes.run(() =>
    upgrades.run(request, nodes.plan, createRolloutEnvironment(parts, context)),
  );
}

export function createRolloutEnvironment(
  parts: ControllerParts,
  { emit, signal }: RolloutCaller,
): RolloutEnvironment {
  const { options, nodes, lifecycle, inspectors } = parts;
  const lastInfo = new Map<NodeHandle, NodeInfo>();
  const serves = async ({ clientUrls: [url] }: NodeHandle): Promise<boolean> =>
    url !== undefined && (await nodes.store.isServing(url));
  const inspect = async (node: NodeHandle): Promise<NodeInfo> => {
    // If etcd responds, the node is running and cached unit states are good enough. Fresh ones
    // would require running a command in each container.
    const info = await node.inspect({ units: true, asTold: await serves(node) });
    lastInfo.set(node, info);
    return info;
  };
  return {
    getHandle: (name) => nodes.getHandle(name),
    // Omit the nodes' problems. A rollout only checks that the units that worked before the change still work.
    status: () => nodes.collectStatus(inspect).then(withoutProblems),
    quickStatus: () =>
      nodes
        .collectStatus(async (node) => lastInfo.get(node) ?? inspect(node))
        .then(withoutProblems),
    isServing: serves,
    actionCount: (name) => lifecycle.actionCounts.get(name) ?? 0,
    requireBootable: (name) => requireMounts(nodes.plan, [nodes.getHandle(name).plan]),
    debuggers: inspectors,
    emit,
    clock: options.clock,
    signal,
  };
}
