// Cleans up after clusters whose daemon is gone:
// - A killed daemon leaves processes behind. During a first boot, it also leaves a directory and
//   containers.
// - A deleted cluster directory leaves containers behind.
// - A killed test leaves entire clusters behind.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import {
  RunProcesses,
  WaitInterruptedError,
  errorMessage,
  isAlive,
  isRunning,
  listMountsWithin,
  removeTree,
  tryOrUndefined,
} from '@corral/kit';
import type { ProcessIdentity } from '@corral/kit';
import { listAbandonedTempDirs, removeTempDir } from '@corral/kit/temporary';
import { clusterFilter, toClusterKey } from '../nodes/docker/engine/labels.js';
import type { ClusterKey } from '../nodes/docker/engine/labels.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';
import { isDaemonListening } from '../daemon/rpc/control-socket.js';
import { briefSilenceMsMax, rethrowAbandonedWait } from '../daemon/rpc/daemon-wait.js';
import { findLeftovers, findProcessesByTmpDir, killLeftovers } from '../nodes/process/leftovers.js';
import {
  ClusterState,
  canonicalPath,
  listClusters,
  listStagingDirs,
} from '../model/state/cluster-state.js';
import { fallbackTempDir } from '../model/state/temp-dir.js';
import { Cluster } from './cluster.js';
import { waitForPreviousDaemon, isShuttingDown } from './daemon-client.js';

export type Garbage = {
  readonly processes: number;
  /** The number of Docker containers, networks and volumes. */
  readonly onEngine: number;
  readonly clusters: readonly string[];
  /** Clusters that were skipped because their daemon is already removing them. */
  readonly undoing: readonly string[];
  /** The temporary directories of killed commands and tests. */
  readonly folders: readonly string[];
  /** The directories that could not be inspected or safely removed. Omitted if there are none. */
  readonly skipped?: readonly SkippedDir[];
};

type SkippedDir = { readonly path: string; readonly reason: string };

/**
 * Removes:
 * - the processes of clusters under `home` that have no daemon, even if their directory is gone
 * - the directories and Docker resources of clusters that never booted (see `wasBooted`)
 * - temporary clusters whose owner was killed, and the commands that the owner ran
 * - the temporary directories of killed commands and tests, and the processes that use them
 * Keeps the data of a cluster that has run, so that `start` can restart it. Never removes
 * what Corral did not create, or what it cannot read.
 */
export async function collectGarbage(
  home: string,
  options: { readonly dryRun: boolean; readonly environment?: Environment },
): Promise<Garbage> {
  const { dryRun, environment = {} } = options;
  const managedDirs = new Set<string>();
  const disposable: ClusterState[] = [];
  const rollingBack: string[] = [];
  const abandonedRuns: RunProcesses[] = [];
  const skipped: SkippedDir[] = [];
  for (const name of listClusters(home)) {
    const state = new ClusterState(home, name);
    try {
      if (state.ownership !== 'corral') continue;
      const { owner } = state;
      const isAbandoned = owner !== undefined && !isRunning(owner);
      if (await isDaemonListening(state)) {
        managedDirs.add(state.dir);
        const wait = { silenceMsMax: briefSilenceMsMax };
        // The call fails if an unrelated program is listening on this cluster's socket. Ignore that,
        // so that the other clusters are still cleaned up.
        if (isAbandoned || (await isShuttingDown(state, wait).catch(rethrowAbandonedWait)))
          rollingBack.push(name);
      } else if (isAbandoned) {
        disposable.push(state);
        abandonedRuns.push(RunProcesses.ownedBy(owner));
      } else if (!wasBooted(state) && !isAlive(state.creatorPid)) disposable.push(state);
    } catch (error) {
      if (error instanceof WaitInterruptedError) throw error;
      // Skip the cluster that could not be checked, and spare its processes, because it may be in use.
      managedDirs.add(state.dir);
      skipped.push({ path: state.dir, reason: errorMessage(error) });
    }
  }
  const allLeftovers = findLeftovers(join(canonicalPath(home), 'clusters'));
  const leftovers = allLeftovers.filter(({ clusterDir }) => !managedDirs.has(clusterDir));
  let dockerResourceCount = 0;
  const removed: ClusterState[] = [];
  for (const state of disposable) {
    const resourceCount = isDocker(state) ? await sweepCluster(state, dryRun) : 0;
    // The Docker daemon is not responding. Keep the cluster's directory, which is needed to find
    // its resources later.
    if (resourceCount === undefined) continue;
    dockerResourceCount += resourceCount;
    removed.push(state);
  }
  dockerResourceCount += await sweepOrphans(home, environment, dryRun);
  const tempDirs: string[] = [];
  for (const path of [environment, { TMPDIR: fallbackTempDir(home) }].flatMap(
    listAbandonedTempDirs,
  )) {
    const [kept] = tryOrUndefined(() => listKeptTestClusters(path)) ?? [];
    if (kept === undefined) tempDirs.push(path);
    else skipped.push({ path, reason: `the kept cluster of a failed test is still in ${kept}` });
  }
  const tempDirProcessCount = tempDirs.reduce(
    (sum, dir) => sum + findProcessesUsing(dir).length,
    0,
  );
  const runPids = new Set(abandonedRuns.flatMap((runs) => runs.list().map(({ pid }) => pid)));
  if (!dryRun) {
    killLeftovers(leftovers);
    for (const runs of abandonedRuns) await runs.stop();
    for (const state of removed) state.remove();
    for (const { path, creatorPid } of listStagingDirs(home)) {
      if (!isAlive(creatorPid)) removeTree(path);
    }
    for (const path of tempDirs) {
      await removeAbandonedTempDir(path);
      const [mount] = listMountsWithin(path);
      if (mount !== undefined) skipped.push({ path, reason: `${mount} cannot be unmounted` });
    }
  }
  return {
    processes: leftovers.length + tempDirProcessCount + runPids.size,
    onEngine: dockerResourceCount,
    clusters: removed.map(({ name }) => name),
    undoing: rollingBack,
    folders: tempDirs.filter((dir) => !skipped.some(({ path }) => path === dir)),
    ...(skipped.length > 0 && { skipped }),
  };
}

function findProcessesUsing(dir: string): readonly ProcessIdentity[] {
  const processes = [...findLeftovers(canonicalPath(dir)), ...findProcessesByTmpDir(dir)];
  return [...new Map(processes.map((entry) => [entry.pid, entry])).values()];
}

/** Returns the directories in a temporary directory that may be a CORRAL_HOME. */
function listHomes(dir: string): readonly string[] {
  return [dir, ...readdirSync(dir).map((name) => join(dir, name))];
}

/** Returns the directories of the clusters that failed tests have kept in a temporary directory. */
function listKeptTestClusters(dir: string): readonly string[] {
  return listHomes(dir)
    .flatMap((home) =>
      (tryOrUndefined(() => listClusters(home)) ?? []).map((name) => new ClusterState(home, name)),
    )
    .filter((state) => state.isKeptAfterTest)
    .map((state) => state.dir);
}

async function removeAbandonedTempDir(dir: string): Promise<void> {
  const mounts = listMountsWithin(dir);
  // Only remove clusters that are really inside `dir`. A symlink or a mount may lead to the user's own clusters.
  const isInside = (path: string): boolean =>
    path.startsWith(`${canonicalPath(dir)}/`) &&
    !mounts.some((mount) => `${path}/`.startsWith(`${mount}/`));
  for (const home of listHomes(dir)) {
    for (const name of tryOrUndefined(() => Cluster.list(home)) ?? []) {
      const cluster = new Cluster(home, name);
      // If `down` fails, the cluster's processes are killed below.
      if (isInside(canonicalPath(cluster.folder))) await cluster.down().catch(() => undefined);
    }
  }
  killLeftovers(findProcessesUsing(dir));
  await removeTempDir(dir);
}

/**
 * Whether the cluster has booted, or was kept after a failed boot or test. A Docker cluster must have
 * completed a boot. A process cluster counts as soon as its node directories exist.
 */
function wasBooted(state: ClusterState): boolean {
  if (state.isKept || state.isKeptAfterTest) return true;
  return isDocker(state) ? state.isVerified : state.hasNodeDirs;
}

function isDocker(state: ClusterState): boolean {
  return state.findPlan()?.runtime === 'docker';
}

/**
 * Removes a cluster's containers, networks and volumes. Returns the number of Docker resources removed, or
 * undefined if the Docker daemon does not respond.
 */
async function sweepCluster(state: ClusterState, dryRun: boolean): Promise<number | undefined> {
  const { engine } = await findEngine(engineVariables(state.readPlan()) ?? {});
  return engine === undefined
    ? undefined
    : sweepDockerResources(engine, toClusterKey(state), dryRun);
}

/**
 * Removes the Docker resources of clusters that have lost their directory and cannot be recovered.
 * Returns the number of resources.
 */
async function sweepOrphans(
  home: string,
  environment: Environment,
  dryRun: boolean,
): Promise<number> {
  const { engine } = await findEngine(environment);
  if (engine === undefined) return 0;
  const { listClusterNames } = await import('../nodes/docker/engine/cluster-resources.js');
  const canonicalHome = canonicalPath(home);
  const knownNames = new Set(listClusters(home));
  const { recoverable, all } = await listClusterNames(engine, canonicalHome);
  let count = 0;
  for (const name of all.filter(
    (candidate) => !knownNames.has(candidate) && !recoverable.includes(candidate),
  )) {
    count += await sweepDockerResources(engine, { home: canonicalHome, name }, dryRun);
  }
  return count;
}

async function sweepDockerResources(
  engine: Engine,
  key: ClusterKey,
  dryRun: boolean,
): Promise<number> {
  const { listResources, destroyCluster } =
    await import('../nodes/docker/engine/cluster-resources.js');
  const resources = dryRun
    ? await listResources(engine, clusterFilter(key))
    : await destroyCluster(engine, key);
  return Object.values(resources).flat().length;
}

/**
 * Recreates the lost state directories of Docker clusters from the plans stored in Docker, so that
 * commands can manage these clusters again. Returns their names, or an empty list if the Docker
 * daemon does not respond.
 */
export async function recoverClusters(
  home: string,
  environment: Environment,
): Promise<readonly string[]> {
  const { engine } = await findEngine(environment);
  if (engine === undefined) return [];
  const { recoverPlans } = await import('../nodes/docker/engine/cluster-resources.js');
  const { engineFields } = await import('../nodes/docker/choose-plan.js');
  const knownNames = new Set(listClusters(home));
  const lostPlans = (await recoverPlans(engine, canonicalPath(home))).filter(
    (plan) => !knownNames.has(plan.name),
  );
  const recovered: string[] = [];
  for (const plan of lostPlans) {
    const state = new ClusterState(home, plan.name);
    if (!state.createPlan({ ...plan, ...engineFields(engine) }, 0)) continue;
    state.markVerified();
    await waitForPreviousDaemon(state);
    recovered.push(plan.name);
  }
  return recovered;
}

/**
 * Stops and removes the clusters under `home` whose creating process has exited. Use this only for
 * test clusters, which must not outlive that process unless a failed test has kept them.
 */
export async function removeAbandonedClusters(home: string): Promise<void> {
  for (const name of Cluster.list(home)) {
    const state = new ClusterState(home, name);
    if (!isAlive(state.creatorPid) && !state.isKeptAfterTest) await new Cluster(home, name).down();
  }
}
