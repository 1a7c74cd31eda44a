// Chooses and checks the plan of a new cluster, before any part of the cluster is created.
import { ClusterError, systemClock } from '@corral/kit';
import { checkCentralNodes } from './check-central-nodes.js';
import type { UpOptions } from './up-options.js';
import type { ClusterProvider } from '../runtime/provider.js';
import type { ClusterPlan, ClusterSpec, PlanWarning } from '../plan/cluster-plan.js';
import { ClusterState } from '../state/cluster-state.js';

/** Throws ClusterError, or the abort reason if `signal` aborts. */
export async function preparePlan(
  provider: ClusterProvider,
  {
    home,
    spec,
    onProgress = () => undefined,
    signal,
    pull,
  }: Omit<UpOptions, 'signal'> & WithSignal,
): Promise<ClusterPlan> {
  await provider.prepare(home, spec, onProgress, { signal, pull });
  const { plan, warnings } = await provider.choose(home, spec);
  for (const { text } of warnings) onProgress({ kind: 'warning', text });
  const startedAt = systemClock.now();
  onProgress({ kind: 'step', name: 'preflight', state: 'started' });
  const text = await provider.preflight(plan, home);
  const ms = Math.round(systemClock.now() - startedAt);
  onProgress({ kind: 'step', name: 'preflight', state: 'done', ms, text });
  signal?.throwIfAborted();
  return plan;
}

type WithSignal = { readonly signal: AbortSignal | undefined };

/**
 * Checks `spec` before an existing cluster is replaced, or as a dry run. Returns the same warnings
 * as `preparePlan`, or throws ClusterError. Builds no image. Runs the preflight check only if a
 * cluster of the same name exists, and ignores problems that removing it would fix.
 */
export async function checkPlan(
  provider: ClusterProvider,
  home: string,
  spec: ClusterSpec,
): Promise<readonly PlanWarning[]> {
  const { plan, warnings } = await provider.choose(home, spec);
  checkCentralNodes(plan);
  if (!new ClusterState(home, spec.name).exists) return warnings;
  try {
    await provider.preflight(plan, home);
  } catch (error) {
    if (!isFixedByRemoval(error)) throw error;
  }
  return warnings;
}

/** Removing the existing cluster frees its ports and its disk space. */
function isFixedByRemoval(error: unknown): boolean {
  if (!(error instanceof ClusterError)) return false;
  const isPortTaken = error.code === 'E_PORT_TAKEN' && error.details.port !== undefined;
  return isPortTaken || error.code === 'E_DISK_LOW';
}
