// Points a cluster at the new location of its project, and keeps its data.
import { existsSync, realpathSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import { relateToFile, withProjectIdentity } from '../model/cluster-file/project-identity.js';
import { isWithin } from '../model/mounts/path-overlap.js';
import type { CloudConfigFile, ClusterPlan } from '../model/plan/cluster-plan.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { createProviderFromState } from '../nodes/choose-runtime.js';
import { DaemonClient } from './daemon-client.js';
import { holdReplacementLock } from './outdated-daemon.js';

/**
 * Returns the plan with its paths changed to the new location of the project, or undefined if the project has
 * not moved to `clusterFile`. A cluster whose own cluster file is gone also counts as moved, so pass only a
 * file that the user has named for this cluster. If such a cluster is running, it moves only if its mounts
 * change, because a move restarts it.
 */
export function planMove(
  plan: ClusterPlan,
  clusterFile: string,
  isRunning = false,
): ClusterPlan | undefined {
  const relation = relateToFile(plan, clusterFile);
  if (plan.clusterFile === undefined || relation === 'unrelated') return undefined;
  if (relation === 'same' && plan.project?.isMoving !== true) return undefined;
  const oldDir = dirname(plan.clusterFile);
  const move = (path: string): string => movePath(path, oldDir, dirname(clusterFile));
  const moveConfig = (config: CloudConfigFile): CloudConfigFile => {
    if (config.path === undefined) return config;
    const path = move(config.path);
    return { ...config, path, file: config.file === config.path ? path : config.file };
  };
  const { nodes, roleCloudConfigs, mount, etcd, replace, data, compose } = plan;
  const movesMounts = mount?.some(({ source }) => move(source) !== source) === true;
  if (relation === 'orphaned' && isRunning && !movesMounts) return undefined;
  return withProjectIdentity({
    ...plan,
    clusterFile,
    nodes: nodes.map((node) => ({ ...node, cloudConfig: moveConfig(node.cloudConfig) })),
    ...(roleCloudConfigs && {
      roleCloudConfigs: Object.fromEntries(
        Object.entries(roleCloudConfigs).map(([role, config]) => [role, moveConfig(config)]),
      ),
    }),
    ...(mount && { mount: mount.map((rule) => ({ ...rule, source: move(rule.source) })) }),
    ...(compose && {
      compose: {
        ...compose,
        files: compose.files.map(move),
        root: compose.root && move(compose.root),
      },
    }),
    ...(etcd && { etcd: { ...etcd, file: move(etcd.file) } }),
    ...(replace && {
      replace: Object.fromEntries(
        Object.entries(replace).map(([name, path]) => [name, move(path)]),
      ),
    }),
    ...(data && { data: { ...data, path: move(data.path) } }),
  });
}

/**
 * Applies the result of `planMove` to a stopped cluster. After an interruption, `planMove` reports
 * the move again, and another call completes it. Throws ClusterError.
 */
export async function moveProject(
  state: ClusterState,
  clusterFile: string,
  signal?: AbortSignal,
): Promise<void> {
  await holdReplacementLock(state, async () => {
    // Read the plan again, because the daemon or another command may have changed it since the caller read
    // it.
    const plan = state.readPlan();
    const movedPlan = planMove(plan, clusterFile);
    if (movedPlan === undefined) return;
    const provider = createProviderFromState(state);
    const daemon = new DaemonClient(state, () => provider);
    if ((await daemon.isListening()) || (await provider.hasRunningNodes(state))) {
      throw new ClusterError(
        'E_FAILED',
        `cannot move "${plan.name}" to ${clusterFile}: it is running`,
        {
          remedies: ['stop the cluster, and run corral up again'],
        },
      );
    }
    state.writePlan({ ...plan, project: { ...plan.project, isMoving: true } });
    signal?.throwIfAborted();
    await provider.rebindMounts?.(state, movedPlan, signal);
    state.writePlan(movedPlan);
  });
}

/**
 * Returns the location of `path` after the project has moved from `oldDir` to `newDir`. A path outside the
 * project, such as ../shared, has moved only if a common parent was renamed.
 */
function movePath(path: string, oldDir: string, newDir: string): string {
  const movedPath = resolve(newDir, relative(oldDir, path));
  const isInPlace = tryOrUndefined(() => realpathSync(path)) === path;
  const hasMoved = isWithin(path, oldDir)
    ? existsSync(movedPath) || !isInPlace
    : existsSync(movedPath) && !isInPlace;
  return hasMoved ? movedPath : path;
}
