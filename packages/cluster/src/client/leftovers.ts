// The remains of clusters that nobody holds. Killed keepers leave processes, and folders and containers of
// clusters that were never proven; a lost folder leaves containers, and killed tests leave whole clusters.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { findEngine } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { isAlive } from '@corral/kit';
import { listAbandonedTempDirs, removeTempDir } from '@corral/kit/temporary';
import { clusterFilter, keyOf } from '../nodes/docker/engine/labels.js';
import type { ClusterKey } from '../nodes/docker/engine/labels.js';
import { engineVariables } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';
import { hasKeeper } from '../keeper/control.js';
import { findLeftovers, findUsers, killLeftovers } from '../nodes/process/sweep.js';
import { ClusterState, canonicalPath, listClusters, listStaged } from '../model/home/state.js';
import { Cluster } from './cluster.js';
import { formerKeeperGone, isEnding } from './keeper-link.js';

export type Garbage = {
  readonly processes: number;
  /** Containers, networks and volumes. */
  readonly onEngine: number;
  readonly clusters: readonly string[];
  /** Left alone: their keepers lost the command that they booted for, and undo by themselves. */
  readonly undoing: readonly string[];
  /** Temporary folders of killed commands and tests. */
  readonly folders: readonly string[];
};

/**
 * Removes what killed keepers left below `home`: processes whose cluster has no keeper, also when
 * its folder is gone, folders of clusters that were never booted, and what such a one has on the
 * Docker engine; and the temporary folders of killed commands and tests, with the programs that these
 * started. Data of a cluster that ran is kept: `start` brings it back.
 */
export async function collectGarbage(
  home: string,
  options: { readonly dryRun: boolean; readonly environment?: Environment },
): Promise<Garbage> {
  const { dryRun, environment = {} } = options;
  const kept = new Set<string>();
  const unproven: ClusterState[] = [];
  const undoing: string[] = [];
  for (const name of listClusters(home)) {
    const state = new ClusterState(home, name);
    if (await hasKeeper(state)) {
      kept.add(state.folder);
      // Another program at its address keeps the cluster from starting, and no command from the others.
      if (await isEnding(state).catch(() => false)) undoing.push(name);
    } else if (!wasBooted(state) && !isAlive(state.maker)) unproven.push(state);
  }
  const all = findLeftovers(join(canonicalPath(home), 'clusters'));
  const leftovers = all.filter(({ clusterFolder }) => !kept.has(clusterFolder));
  let onEngine = 0;
  const removed: ClusterState[] = [];
  for (const state of unproven) {
    const found = isDocker(state) ? await sweepUnproven(state, dryRun) : 0;
    // Where its engine does not answer, its folder is what it is found by.
    if (found === undefined) continue;
    onEngine += found;
    removed.push(state);
  }
  onEngine += await sweepNobodys(home, environment, dryRun);
  const folders = listAbandonedTempDirs(environment);
  const others = folders.reduce((sum, folder) => sum + runningIn(folder).length, 0);
  if (!dryRun) {
    killLeftovers(leftovers);
    for (const state of removed) state.remove();
    for (const { path, maker } of listStaged(home)) {
      if (!isAlive(maker)) rmSync(path, { recursive: true, force: true });
    }
    for (const path of folders) await endWork(path);
  }
  return {
    processes: leftovers.length + others,
    onEngine,
    clusters: removed.map(({ name }) => name),
    undoing,
    folders,
  };
}

/** A program may be there by its cluster and by what it uses. */
function runningIn(folder: string): readonly { readonly pid: number }[] {
  const found = [...findLeftovers(canonicalPath(folder)), ...findUsers(folder)];
  return [...new Map(found.map((one) => [one.pid, one])).values()];
}

/** Killed tests leave clusters and programs that use their temporary folder. */
async function endWork(folder: string): Promise<void> {
  const homes = [folder, ...readdirSync(folder).map((name) => join(folder, name))];
  for (const home of homes) {
    for (const name of Cluster.list(home)) {
      // A cluster that does not end in order is killed below.
      await new Cluster(home, name).down().catch(() => undefined);
    }
  }
  killLeftovers(runningIn(folder));
  await removeTempDir(folder);
}

/** Containers have a plan before they have a boot behind them; of processes a boot leaves folders. */
function wasBooted(state: ClusterState): boolean {
  if (state.isKept) return true;
  return isDocker(state) ? state.isProven : existsSync(join(state.folder, 'nodes'));
}

function isDocker(state: ClusterState): boolean {
  try {
    return state.readPlan().runtime === 'docker';
  } catch {
    return false;
  }
}

/** How many things it had on its engine; undefined where that does not answer. */
async function sweepUnproven(state: ClusterState, dryRun: boolean): Promise<number | undefined> {
  const { engine } = await findEngine(engineVariables(state.readPlan()) ?? {});
  return engine === undefined ? undefined : sweepKey(engine, keyOf(state), dryRun);
}

/** Things of a cluster without a folder, and not enough of one to find it again. */
async function sweepNobodys(
  home: string,
  environment: Environment,
  dryRun: boolean,
): Promise<number> {
  const { engine } = await findEngine(environment);
  if (engine === undefined) return 0;
  const { namesOnEngine } = await import('../nodes/docker/engine/clusters.js');
  const place = canonicalPath(home);
  const known = new Set(listClusters(home));
  const { whole, all } = await namesOnEngine(engine, place);
  let count = 0;
  for (const name of all.filter((one) => !known.has(one) && !whole.includes(one))) {
    count += await sweepKey(engine, { home: place, name }, dryRun);
  }
  return count;
}

async function sweepKey(engine: Engine, key: ClusterKey, dryRun: boolean): Promise<number> {
  const { belongings, destroyCluster } = await import('../nodes/docker/engine/clusters.js');
  const found = dryRun
    ? await belongings(engine, clusterFilter(key))
    : await destroyCluster(engine, key);
  return Object.values(found).flat().length;
}

/**
 * Makes clusters whose state folder is gone commands' business again, from what the engine knows. The names of those
 * that came back; none where no engine answers.
 */
export async function recoverClusters(
  home: string,
  environment: Environment,
): Promise<readonly string[]> {
  const { engine } = await findEngine(environment);
  if (engine === undefined) return [];
  const { plansOnEngine } = await import('../nodes/docker/engine/clusters.js');
  const { placeOf } = await import('../nodes/docker/choose-plan.js');
  const known = new Set(listClusters(home));
  const lost = (await plansOnEngine(engine, canonicalPath(home))).filter(
    (plan) => !known.has(plan.name),
  );
  const found: string[] = [];
  for (const plan of lost) {
    const state = new ClusterState(home, plan.name);
    if (!state.createPlan({ ...plan, ...placeOf(engine) }, 0)) continue;
    state.markProven();
    await formerKeeperGone(state);
    found.push(plan.name);
  }
  return found;
}

/**
 * Ends and removes the clusters below `home` whose makers were killed. They were to live no longer than those: they
 * are those of tests.
 */
export async function endAbandoned(home: string): Promise<void> {
  for (const name of Cluster.list(home)) {
    const { maker } = new ClusterState(home, name);
    if (!isAlive(maker)) await new Cluster(home, name).down();
  }
}
