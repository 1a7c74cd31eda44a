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
import { findHostEtcd, findReplacedComponent } from '../../model/plan/replacements.js';
import type { Component } from '../../model/installation/components.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';

/** Deploys code from a working tree, or removes such code. See `rollOutCode`. */
export async function changeCode(
  parts: ControllerParts,
  request: CodeRolloutRequest,
  context: RolloutCaller,
): Promise<CodeRolloutReport> {
  const { options, nodes, changes } = parts;
  const { runtime } = options;
  if (request.text !== undefined) requireDeployable(request.component, nodes.plan);
  const rolloutEnv = createRolloutEnvironment(parts, context);
  const warn = (text: string): void => rolloutEnv.emit({ kind: 'warning', text });
  const rollOut = async (): Promise<CodeRolloutReport> =>
    request.component.renewal.by === 'cluster'
      ? rollOutDiscovery(request, runtime.discovery, rolloutEnv)
      : rollOutCode({ ...request, skipReasons: await findSkipReasons(parts, request) }, rolloutEnv);
  if (request.text === undefined) return changes.runReset(rollOut, warn);
  const report = await changes.run(rollOut);
  if (request.inspect !== true) return report;
  const names = report.nodes.map(({ node }) => node);
  const inspectors = await parts.inspectors.describeAll(names, warn, findUnit(request.component));
  return { ...report, inspectors };
}

/** Throws ClusterError E_CONFIG if the cluster runs another program in place of the component. */
function requireDeployable({ program }: Component, plan: ClusterPlan): void {
  const etcd = program === 'etcd2' ? findHostEtcd(plan) : undefined;
  const other = program === 'discovery-service' ? plan.replace?.[program] : undefined;
  if ((etcd ?? other) === undefined) return;
  const message = `"${plan.name}" runs ${other ?? `etcd ${etcd?.version}`}, so none of its nodes would run this code`;
  const remedies = ["choose a cluster that runs Corral's etcd: -n NAME"] as const;
  throw new ClusterError('E_CONFIG', message, { remedies });
}

/** Finds the nodes whose etcd unit runs another program than the one to deploy, and says which. */
async function findSkipReasons(
  { nodes }: ControllerParts,
  { component, text }: CodeRolloutRequest,
): Promise<ReadonlyMap<string, string>> {
  const reasons = new Map<string, string>();
  if (findUnit(component) !== storeUnit || text === undefined) return reasons;
  const check = async ({ plan, machine }: NodeHandle): Promise<void> => {
    const replaced = findReplacedComponent(nodes.plan, plan);
    const other = (replaced && nodes.plan.replace?.[replaced]) ?? 'no program from --replace';
    if (replaced !== component.replacement?.name) reasons.set(plan.name, `runs ${other}`);
    else if (replaced === undefined && (await machine?.runsOtherProgram?.()) === true)
      reasons.set(plan.name, `runs another program than Corral's etcd2 in ${storeUnit}`);
  };
  await Promise.all(nodes.list().map(check));
  return reasons;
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
