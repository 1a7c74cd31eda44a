// The face's half of what goes from node to node: code from a working tree, or another system, which is found or
// built here. The keeper does it, and is waited for also when its caller gives up.
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, systemClock } from '@corral/kit';
import { buildComponent, findTree } from './dev/build.js';
import { writeCode } from '../model/programs/code-files.js';
import { components } from '../keeper/dev/components.js';
import type { ComponentName } from '../keeper/dev/components.js';
import type { ClusterState } from '../model/home/state.js';
import type { KeeperLink } from './keeper-link.js';
import type { Progress } from '../model/make-plan/up-options.js';
import type { ClusterProvider } from '../model/runtime/provider.js';
import type { NewSystem } from '../keeper/upgrade/system-change.js';
import { codeIn } from '../keeper/upgrade/system.js';
import type { UpgradeReport } from '../keeper/upgrade/upgrade-nodes.js';
import type { UpgradePlan } from '../keeper/upgrade/upgrade-plan.js';
import type { RollEvent } from '../keeper/rolling/world.js';
import type { RollReport } from '../keeper/dev/roll-code.js';

export type DevOptions = {
  readonly component: ComponentName;
  /** As buildComponent gives it; undefined takes such code away. */
  readonly text: string | undefined;
  /** Names of nodes; default: all that run the component. */
  readonly nodes?: readonly string[] | undefined;
  /** Those of them that boot anyway soon: they run it from then on. */
  readonly bootLater?: readonly string[];
  readonly onProgress?: ((event: RollEvent) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Resolves when every node that was chosen runs the code and is as well as before; aborted, when the
 * node under way is. Throws ClusterError E_FAILED or E_NO_QUORUM when no node was touched, and
 * E_DEV_WORSE when a step made the cluster worse and was taken back.
 */
export function putCode(keeper: KeeperLink, options: DevOptions): Promise<RollReport> {
  const { component, text, nodes, bootLater = [], onProgress: onEvent, signal } = options;
  const words = { component, text, nodes, bootLater };
  return finished(keeper, keeper.call('dev', words, { onEvent, signal }), signal);
}

/** Aborted, the node under way is finished: only then is it as it will stay. */
async function finished<T>(
  keeper: KeeperLink,
  rollout: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  try {
    return await rollout;
  } catch (error) {
    if (signal?.aborted === true) await keeper.call('idle', {});
    throw error;
  }
}

export type UpgradeOptions = {
  /** The image that container nodes boot from; default: that of this installation, built where it is missing. */
  readonly to?: string | undefined;
  /** A working tree whose programs nodes run instead of installed ones. */
  readonly from?: string | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  /** False: no registry is asked for what an image is made of. */
  readonly pull?: boolean | undefined;
};

/**
 * Resolves when every running node has booted with the system and is as well as before; aborted, it rejects when
 * the node under way is. Throws ClusterError E_FAILED or E_NO_QUORUM, and E_UPGRADE_WORSE when a node was
 * worse off and got back what it had.
 */
export async function runUpgrade(
  state: ClusterState,
  keeper: KeeperLink,
  provider: ClusterProvider,
  options: UpgradeOptions,
): Promise<UpgradeReport> {
  const { onProgress, signal } = options;
  await keeper.holds();
  const system = await findSystem(state, provider, options, true);
  const isNamed = options.to !== undefined || options.from !== undefined;
  // The keeper removes the folder: it may go on when its caller does not.
  const upgrade = keeper.call('upgrade', { system, isNamed }, { onEvent: onProgress, signal });
  return finished(keeper, upgrade, signal);
}

/** Tells the plan of an upgrade; while one is under way, how far that is. Changes nothing. */
export async function askUpgradePlan(
  state: ClusterState,
  keeper: KeeperLink,
  provider: ClusterProvider,
  options: UpgradeOptions,
): Promise<UpgradePlan> {
  await keeper.holds();
  const running = await keeper.call('upgradeProgress', {});
  if (running !== undefined) return running;
  const system = await findSystem(state, provider, options, false);
  try {
    return await keeper.call('upgradePlan', { system });
  } finally {
    if (system.folder !== undefined) rmSync(system.folder, { recursive: true, force: true });
  }
}

async function findSystem(
  state: ClusterState,
  provider: ClusterProvider,
  options: UpgradeOptions,
  mayBuildImage: boolean,
): Promise<NewSystem> {
  const { to, from, onProgress = () => undefined, signal, pull } = options;
  if (to !== undefined && from !== undefined) {
    throw new ClusterError(
      'E_USAGE',
      'cannot upgrade to both an image and a working tree: choose one',
    );
  }
  if (from !== undefined) return buildSystem(state, from, onProgress, signal);
  if (provider.systemImage !== undefined) {
    const how = { signal, pull, mayBuild: mayBuildImage };
    return {
      image: await provider.systemImage(to, onProgress, how),
      code: null,
      folder: undefined,
    };
  }
  if (to === undefined) return { code: null, folder: undefined };
  const message = `"${state.name}" has process nodes, which do not use an image`;
  throw new ClusterError('E_USAGE', `${message}: omit --to, or use --from DIR`);
}

/** All programs of ours that run on nodes, in a folder that is the cluster's. */
async function buildSystem(
  state: ClusterState,
  from: string,
  onProgress: (progress: Progress) => void,
  signal: AbortSignal | undefined,
): Promise<NewSystem> {
  const tree = findTree(from);
  const begun = systemClock.now();
  onProgress({ kind: 'step', name: 'build', state: 'started' });
  const folder = mkdtempSync(join(state.folder, 'system-'));
  try {
    const onNodes = components.filter(({ renewal }) => renewal.by !== 'cluster');
    for (const component of onNodes) {
      signal?.throwIfAborted();
      writeCode(folder, component.program, (await buildComponent(component, tree)).text);
    }
    const code = codeIn(folder);
    const ms = Math.round(systemClock.now() - begun);
    const text = `${code ?? ''} · ${onNodes.length} programs from ${tree}`;
    onProgress({ kind: 'step', name: 'build', state: 'done', ms, text });
    return { code, folder };
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    throw error;
  }
}
