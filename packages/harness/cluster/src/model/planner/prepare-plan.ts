// Chooses and checks the plan of a new cluster, before any part of the cluster is created.
import { ClusterError, unbracketHost, systemClock } from '@corral/kit';
import { checkCentralNodes } from './check-central-nodes.js';
import type { UpOptions } from './up-options.js';
import type { TakenAddresses } from '../runtime/taken-addresses.js';
import type { ClusterProvider } from '../runtime/provider.js';
import type { ClusterPlan, ClusterSpec, PlanWarning } from '../plan/cluster-plan.js';
import { ClusterState } from '../state/cluster-state.js';
import { nodeUrls } from '../store-settings/store-urls.js';
import { findExistingDir } from '../status/disk-check.js';

export type PlanOptions = UpOptions & { readonly taken: readonly TakenAddresses[] };

/**
 * Prepares the runtime, chooses a plan, and checks that the host can run it. Throws ClusterError, or the abort
 * reason if `signal` aborts.
 */
export async function preparePlan(
  provider: ClusterProvider,
  {
    home,
    spec,
    onProgress = () => undefined,
    signal,
    pull,
    isTemporary = false,
    taken,
  }: PlanOptions,
): Promise<ClusterPlan> {
  // Tests and `up --dev` often run edited sources, which must not become the user's `latest` image.
  const setsLatest = !isTemporary && spec.devCodeDir === undefined;
  await provider.prepare(home, spec, onProgress, { signal, pull, setsLatest });
  const { plan, warnings } = await provider.choose(home, spec, taken);
  for (const { text } of warnings) onProgress({ kind: 'warning', text });
  const startedAt = systemClock.now();
  onProgress({ kind: 'step', name: 'preflight', state: 'started' });
  const text = await provider.preflight(plan, home);
  const ms = Math.round(systemClock.now() - startedAt);
  onProgress({ kind: 'step', name: 'preflight', state: 'done', ms, text });
  signal?.throwIfAborted();
  return plan;
}

/**
 * Checks `spec` before an existing cluster is replaced, or as a dry run. Returns the same warnings
 * as `preparePlan`, or throws ClusterError. Builds no image. Ignores the problems that removing
 * a cluster of the same name would fix.
 */
export async function checkPlan(
  provider: ClusterProvider,
  home: string,
  spec: ClusterSpec,
): Promise<readonly PlanWarning[]> {
  const { plan, warnings } = await provider.choose(home, spec);
  checkCentralNodes(plan);
  try {
    await provider.preflight(plan, findExistingDir(home));
  } catch (error) {
    if (!isFixedByRemoval(error, new ClusterState(home, spec.name))) throw error;
  }
  return warnings;
}

/**
 * Whether removing the existing cluster would fix this preflight error, by freeing disk space or the port in
 * question. The new plan can only conflict with ports that are not tied to the existing cluster's own
 * addresses.
 */
function isFixedByRemoval(error: unknown, state: ClusterState): boolean {
  if (!(error instanceof ClusterError) || !state.exists) return false;
  if (error.code !== 'E_PORT_TAKEN') return error.code === 'E_DISK_LOW';
  const { host, port } = error.details;
  const { nodes, discoveryPort } = state.readPlan();
  const urls = nodes
    .map(nodeUrls)
    .flatMap(({ client, peer }) => [...client, ...peer])
    .map((url) => new URL(url));
  return (
    port === discoveryPort ||
    urls.some((url) => unbracketHost(url.hostname) === host && Number(url.port) === port)
  );
}
