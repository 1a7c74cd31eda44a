// The client side of rollouts, which deploy new code or a new system (a node's image or programs)
// to one node at a time. The client finds or builds the new system, and the daemon performs the
// rollout.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toNodeNames } from '@corral/check';
import type { NodeRef } from '@corral/check';
import { ClusterError } from '@corral/kit';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import { findWorkingTree } from './dev/build.js';
import { buildPrograms } from './dev/cluster-code.js';
import { listUncheckedSettings } from './dev/outdated-code.js';
import { components, findComponent, requireInspectable } from '../model/installation/components.js';
import type { ComponentName } from '../model/installation/components.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import type { DaemonClient } from './daemon-client.js';
import type { Progress, UpOptions } from '../model/planner/up-options.js';
import type { ClusterProvider } from '../model/runtime/provider.js';
import type { NewSystem } from '../daemon/upgrade/system-change.js';
import { hashPrograms } from '../daemon/upgrade/system.js';
import type { UpgradeReport } from '../daemon/upgrade/upgrade-nodes.js';
import type { UpgradePlan } from '../daemon/upgrade/upgrade-plan.js';
import type { RolloutEvent } from '../daemon/rollout/environment.js';
import type { CodeRolloutReport } from '../daemon/dev/code-rollout.js';
import { checkChangedSettings } from '../model/planner/reload.js';
import { findChangedSettings } from '../model/store-settings/requested-settings.js';

export type DevOptions = {
  /** `proxy` is the store's code on the workers. */
  readonly component: ComponentName | 'proxy';
  /** Whether `text` is a packed program from `--replace`, and not a build of Corral's component. */
  readonly isReplacement?: boolean | undefined;
  /** The bundled code from `buildComponent`. Pass undefined to remove code that was deployed earlier. */
  readonly text: string | undefined;
  /** The nodes to update. Defaults to all nodes that run the component. */
  readonly nodes?: readonly NodeRef[] | undefined;
  /**
   * Opens Node's inspector on 127.0.0.1, until the next deployment without this option. The report
   * has the addresses. Only for long-running programs.
   */
  readonly inspect?: boolean | undefined;
  /**
   * Like `inspect`, but restarts the program, which then waits for a debugger before any of its code runs.
   * The deployment resolves once the program is waiting, without a health check. Later restarts do not wait.
   */
  readonly inspectBrk?: boolean | undefined;
  /** Nodes that are about to boot anyway. They are not restarted, and run the code from their next boot. */
  readonly bootLater?: readonly NodeRef[];
  readonly onProgress?: ((event: RolloutEvent) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Deploys the code, and resolves when every selected node runs it and is as healthy as before. If
 * `signal` aborts, the current node is finished first. Throws ClusterError E_FAILED or E_NO_QUORUM
 * if no node was changed, and E_DEV_WORSE if a step degraded the cluster and was rolled back.
 */
export async function deployCode(
  state: ClusterState,
  daemon: DaemonClient,
  options: DevOptions,
): Promise<CodeRolloutReport> {
  const { component, onProgress: onEvent, signal } = options;
  const nodes = options.nodes && toNodeNames(options.nodes);
  const bootLater = toNodeNames(options.bootLater ?? []);
  const { text: code } = options;
  const inspectBrk = code !== undefined && options.inspectBrk === true;
  const inspect = inspectBrk || (code !== undefined && options.inspect === true);
  if (inspect) requireInspectable(findComponent(component));
  const file = join(state.dir, `code-${randomUUID()}`);
  const codeFile = code === undefined ? undefined : file;
  const { isReplacement = false } = options;
  const params = { component, isReplacement, codeFile, nodes, bootLater, inspect, inspectBrk };
  try {
    if (code !== undefined) writeFileSync(file, code);
    const rollout = daemon.call('dev', params, { onEvent, signal });
    return await awaitRollout(daemon, rollout, signal);
  } finally {
    rmSync(file, { force: true });
  }
}

/** Rolls out the settings of `spec` that the running cluster lacks. Throws as `deployCode` does. */
export async function deploySettings(
  state: ClusterState,
  daemon: DaemonClient,
  { spec, onProgress, signal }: Omit<UpOptions, 'home'>,
): Promise<void> {
  const plan = state.readPlan();
  const changes = findChangedSettings(spec.set ?? {}, plan);
  if (changes.length === 0) return;
  for (const text of checkChangedSettings(plan, spec)) onProgress?.({ kind: 'warning', text });
  const settings = Object.fromEntries(changes.map(({ name, value }) => [name, value]));
  if (capabilitiesOf(plan).hasImage) {
    const status = await daemon.call('status', { asTold: true });
    for (const text of await listUncheckedSettings(Object.keys(settings), status))
      onProgress?.({ kind: 'warning', text });
  }
  await awaitRollout(
    daemon,
    daemon.call('set', { settings }, { onEvent: onProgress, signal }),
    signal,
  );
}

/**
 * After an abort, waits for the daemon to finish the current node, so that the caller sees that
 * node's final state.
 */
async function awaitRollout<T>(
  daemon: DaemonClient,
  rollout: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  try {
    return await rollout;
  } catch (error) {
    if (signal?.aborted === true) await daemon.call('idle', {});
    throw error;
  }
}

export type UpgradeOptions = {
  /** The image for container nodes. Defaults to this installation's image, which is built if it is missing. */
  readonly to?: string | undefined;
  /** A working tree whose programs replace the installed ones on the nodes. */
  readonly from?: string | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  /** If false, building an image never pulls from a registry. */
  readonly pull?: boolean | undefined;
};

/**
 * Upgrades the nodes to a new system. Resolves when every running node has booted the new system and is as
 * healthy as before. If aborted, it rejects once the current node is done. Throws ClusterError E_FAILED or
 * E_NO_QUORUM, and E_UPGRADE_WORSE if a node became less healthy and was rolled back.
 */
export async function runUpgrade(
  state: ClusterState,
  daemon: DaemonClient,
  provider: ClusterProvider,
  options: UpgradeOptions,
): Promise<UpgradeReport> {
  const { onProgress, signal } = options;
  await daemon.isRunningOrAdopt();
  const system = await findSystem(state, provider, options, true);
  const hasExplicitSource = options.to !== undefined || options.from !== undefined;
  // Leave it to the daemon to delete the new system's directory, because the upgrade may outlive this
  // process.
  const upgrade = daemon.call(
    'upgrade',
    { system, isNamed: hasExplicitSource },
    { onEvent: onProgress, signal },
  );
  return awaitRollout(daemon, upgrade, signal);
}

/** Returns what an upgrade would do, or the progress of the upgrade that is running. Changes nothing. */
export async function fetchUpgradePlan(
  state: ClusterState,
  daemon: DaemonClient,
  provider: ClusterProvider,
  options: UpgradeOptions,
): Promise<UpgradePlan> {
  await daemon.isRunningOrAdopt();
  const runningUpgrade = await daemon.call('upgradeProgress', {});
  if (runningUpgrade !== undefined) return runningUpgrade;
  const system = await findSystem(state, provider, options, false);
  try {
    return await daemon.call('upgradePlan', { system });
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
    const needsDisks = state.readPlan().disk !== undefined;
    const imageOptions = { signal, pull, needsDisks, mayBuild: mayBuildImage };
    return {
      image: await provider.systemImage(to, onProgress, imageOptions),
      code: null,
      folder: undefined,
    };
  }
  if (to === undefined) return { code: null, folder: undefined };
  const message = `"${state.name}" has process nodes, which do not use an image`;
  throw new ClusterError('E_USAGE', `${message}: omit --to, or use --from DIR`);
}

async function buildSystem(
  state: ClusterState,
  from: string,
  onProgress: (progress: Progress) => void,
  signal: AbortSignal | undefined,
): Promise<NewSystem> {
  const tree = findWorkingTree(from);
  const dir = mkdtempSync(join(state.dir, 'system-'));
  try {
    const selection = components.filter(({ renewal }) => renewal.by !== 'cluster');
    await buildPrograms(tree, dir, { selection, onProgress, signal });
    return { code: hashPrograms(dir), folder: dir };
  } catch (error) {
    rmSync(dir, { recursive: true, force: true });
    throw error;
  }
}
