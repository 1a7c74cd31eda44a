// Gives the programs from `--replace` to the nodes and the discovery service, before they start.
import { existsSync } from 'node:fs';
import { readCode, writeCode } from '../../model/installation/code-files.js';
import { replacementProgram } from '../../model/installation/components.js';
import { packReplacement } from '../../model/installation/replacement-code.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { findReplacedComponent } from '../../model/plan/replacements.js';
import type { DiscoveryHandle, NodeHandle } from '../../model/runtime/runtime.js';

/** Leaves out what already runs, as after the restart of a daemon, because that would not run the new copy. */
export async function installReplacements(
  plan: ClusterPlan,
  nodes: readonly NodeHandle[],
  discovery: DiscoveryHandle,
): Promise<void> {
  if (plan.replace === undefined) return;
  if ((await discovery.needsStart?.()) !== false) installReplacement(plan, discovery);
  for (const node of nodes)
    if (!['running', 'paused'].includes((await node.inspect()).state))
      installReplacement(plan, node);
}

/**
 * Installs the user's file, or keeps the previous copy if that file is gone. An added node gets the copy of one of
 * its `peers` instead, because the file may have an edit that was never deployed.
 */
export function installReplacement(
  plan: ClusterPlan,
  target: NodeHandle | DiscoveryHandle,
  peers: readonly NodeHandle[] = [],
): void {
  const name = 'plan' in target ? findReplacedComponent(plan, target.plan) : 'discovery-service';
  const path = name && plan.replace?.[name];
  if (name === undefined || path === undefined || target.devDir === undefined) return;
  const program = replacementProgram(name);
  const dirs = [...peers.map(({ devDir }) => devDir), ...(existsSync(path) ? [] : [target.devDir])];
  const copies = dirs.values().map((dir) => readCode(dir, program));
  writeCode(target.devDir, program, copies.find(Boolean) ?? packReplacement(name, path).text);
}
