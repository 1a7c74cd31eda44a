// Builds the programs of a working tree for a whole cluster, and installs them before the first boot. Also
// loads the option validators from the code that each node runs.
import { systemClock } from '@corral/kit';
import { components } from '../../model/installation/components.js';
import type { Component } from '../../model/installation/components.js';
import { hashPrograms } from '../../daemon/upgrade/system.js';
import { discoveryDevDir, readCode, writeCode } from '../../model/installation/code-files.js';
import { loadValidators } from '../../model/installation/load-validators.js';
import type { ClusterPlan, ClusterSpec } from '../../model/plan/cluster-plan.js';
import type { Validators, WithValidators } from '../../model/plan/validators.js';
import type { Progress } from '../../model/planner/up-options.js';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { buildComponent } from './build.js';
import { findHostEtcd, findReplacedComponent } from '../../model/plan/replacements.js';

type BuildOptions = {
  /** The components to build. Defaults to all components. */
  readonly selection?: readonly Component[];
  readonly onProgress?: (progress: Progress) => void;
  readonly signal?: AbortSignal | undefined;
};

/** Builds the programs of the working tree `tree` into `dir`. Throws as `buildComponent` does. */
export async function buildPrograms(
  tree: string,
  dir: string,
  { selection = components, onProgress, signal }: BuildOptions = {},
): Promise<void> {
  const startedAt = systemClock.now();
  onProgress?.({ kind: 'step', name: 'build', state: 'started' });
  for (const component of selection) {
    signal?.throwIfAborted();
    writeCode(dir, component.program, (await buildComponent(component, tree)).text);
  }
  const ms = Math.round(systemClock.now() - startedAt);
  const text = `${hashPrograms(dir) ?? ''} · ${selection.length} programs from ${tree}`;
  onProgress?.({ kind: 'step', name: 'build', state: 'done', ms, text });
}

/** Copies the programs in `dir` to the nodes and the discovery service of a new cluster. */
export function installPrograms(dir: string, state: ClusterState, plan: ClusterPlan): void {
  for (const { program, renewal } of components) {
    const text = readCode(dir, program);
    if (text === undefined || (program === 'etcd2' && findHostEtcd(plan) !== undefined)) continue;
    const targets =
      renewal.by === 'cluster'
        ? [discoveryDevDir(state.dir, plan.runtime)]
        : plan.nodes
            .filter(
              (node) => program !== 'etcd2' || findReplacedComponent(plan, node) === undefined,
            )
            .map(({ name }) => state.nodeDevDir(name));
    for (const target of targets) writeCode(target, program, text);
  }
}

/**
 * Returns `spec` with the option validators of the development code in `spec.devCodeDir`. If that is not set,
 * the validators come from the code that is deployed in the `existing` cluster.
 */
export async function withValidators(
  spec: ClusterSpec,
  existing?: ClusterState,
): Promise<ClusterSpec & WithValidators> {
  if (spec.devCodeDir !== undefined)
    return { ...spec, validators: { shared: await loadValidators(spec.devCodeDir) } };
  if (existing === undefined) return spec;
  const plan = existing.readPlan();
  const nodes = new Map<string, Validators>();
  for (const { name } of plan.nodes)
    nodes.set(name, await loadValidators(existing.nodeDevDir(name)));
  const shared = await loadValidators(discoveryDevDir(existing.dir, plan.runtime));
  return { ...spec, validators: { shared, nodes } };
}
