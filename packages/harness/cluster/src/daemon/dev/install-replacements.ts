// Gives the programs from `--replace` to the nodes and the discovery service, before they start.
import { readCode, writeCode } from '../../model/installation/code-files.js';
import { replacementProgram } from '../../model/installation/components.js';
import { installReplacement } from '../../model/installation/replacement-code.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { findReplacedComponent, replaceableNames } from '../../model/plan/replacements.js';
import type { DiscoveryHandle, NodeHandle } from '../../model/runtime/runtime.js';

export function installReplacements(
  plan: ClusterPlan,
  nodes: readonly NodeHandle[],
  discovery?: DiscoveryHandle,
): void {
  for (const name of replaceableNames) {
    const path = plan.replace?.[name];
    const targets =
      name === 'discovery-service'
        ? [discovery]
        : nodes.filter((node) => findReplacedComponent(plan, node.plan) === name);
    const dirs = targets.flatMap((target) => target?.devDir ?? []);
    if (path !== undefined && dirs.length > 0) installReplacement(name, path, dirs);
  }
}

/** An added node gets the program of a peer, because the file may have an edit that was never deployed. */
export function inheritReplacement(
  plan: ClusterPlan,
  node: NodeHandle,
  peers: readonly NodeHandle[],
): void {
  const name = findReplacedComponent(plan, node.plan);
  if (name === undefined) return;
  const program = replacementProgram(name);
  const text = peers
    .values()
    .map(({ devDir }) => readCode(devDir, program))
    .find(Boolean);
  if (text === undefined) installReplacements(plan, [node]);
  else writeCode(node.devDir, program, text);
}
