// The flags of `corral dev`, and the handling of its node arguments and `--timeout`.
import type { Cluster } from '@corral/cluster';
import type { Component } from '@corral/cluster/dev';
import type { Context } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { withTimeout } from '../../options/timeout.js';
import type { CommonOptions } from '../../options/output-format.js';
import { findNode, splitNodeList } from '../../options/options.js';

export type DevFlags = CommonOptions & {
  readonly watch?: boolean;
  readonly inspect?: boolean;
  readonly inspectBrk?: boolean;
  readonly reset?: boolean;
  readonly from?: string;
  /** Whether to run the type checker. By default it runs only with `watch`, in the background. */
  readonly check?: boolean;
  readonly timeout?: string;
};

/** Resolves targets such as `leader` to node names once, because a rollout can change the leader. */
export async function resolveNodeNames(
  cluster: Cluster,
  component: Component | undefined,
  targets: readonly string[],
): Promise<readonly string[] | undefined> {
  if (targets.length === 0) return undefined;
  if (component?.renewal.by === 'cluster') {
    throw new UsageError(`${component.name} does not run on a node; omit the node names`);
  }
  const names: string[] = [];
  for (const target of splitNodeList(targets)) names.push((await findNode(cluster, target)).name);
  return [...new Set(names)];
}

/**
 * Applies `--timeout` to one rollout, so `--watch` gets a new timeout for each change. Throws
 * ClusterError E_TIMEOUT.
 */
export function withRolloutTimeout(
  options: { readonly cluster: Cluster; readonly flags: DevFlags; readonly context: Context },
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { cluster, flags, context } = options;
  return withTimeout(
    {
      context,
      timeout: flags.timeout,
      commandName: 'corral dev',
      cleanupMessage:
        'The node in progress was either updated or rolled back; the remaining nodes are unchanged',
      cluster: () => cluster,
    },
    work,
  );
}
