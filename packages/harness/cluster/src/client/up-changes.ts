// Works out what `up` must do to make a cluster match a spec. A dry run prints the result, and a real
// run applies the same result.
import { hasErrorCode, systemClock } from '@corral/kit';
import type { FaultRecord } from '@corral/check';
import { checkNewMounts, requireMounts } from '../model/mounts/check-mounts.js';
import type { ClusterPlan, ClusterSpec } from '../model/plan/cluster-plan.js';
import type { RuleField } from '../model/plan/rule-syntax.js';
import { checkCloudConfigTargets, checkSpec } from '../model/planner/check-spec.js';
import {
  clusterExistsError,
  listChangedFileWarnings,
  listDifferences,
} from '../model/planner/differences.js';
import { listAddedRules, planNodeRules, withAddedRules } from '../model/planner/node-rules.js';
import { checkChangedSettings, withCloudConfigs } from '../model/planner/reload.js';
import { editUpCommands } from '../model/planner/up-command.js';
import type { UpOptions } from '../model/planner/up-options.js';
import { ClusterState } from '../model/state/cluster-state.js';
import { explainFullDisk } from '../model/status/disk-check.js';
import { adaptToStoppedCluster } from '../model/status/stopped-remedies.js';
import { rejectKeptAddresses } from '../model/store-settings/outside-etcd.js';
import {
  findChangedSettings,
  settingsWithOwnFlag,
} from '../model/store-settings/requested-settings.js';
import { requireNoHostEtcd } from '../nodes/host/host-etcd-units.js';
import { checkFlags, requireEtcd } from '../nodes/host/real-etcd.js';
import { planBindEdits } from './bind-edits.js';
import { checkNewCluster, checkPorts, createCluster } from './create-cluster.js';
import { DaemonClient } from './daemon-client.js';
import { withValidators } from './dev/cluster-code.js';
import { checkImages, listOutdatedImages, loadImages } from './load-images.js';
import { deploySettings } from './rollouts.js';
import { moveProject, planMove } from './move-project.js';
import { selectNodesToStart } from '../daemon/controller/down-nodes.js';
import { listJoinedContainers, rejoinContainers } from './client-network.js';
import { hasOutdatedDaemon } from './outdated-daemon.js';
import { planMountRepairs, repairMounts } from './stale-mounts.js';
import { findHostEtcd } from '../model/plan/replacements.js';

type Observer = Pick<UpOptions, 'onProgress' | 'signal'>;

/** The part of `Cluster` that `up` needs. */
type TargetCluster = Parameters<typeof repairMounts>[0] &
  Parameters<typeof planBindEdits>[0] & {
    faults(): Promise<readonly FaultRecord[]>;
    isRunning(): Promise<boolean>;
    stop(onProgress: Observer['onProgress']): Promise<void>;
    startAvailable(onProgress: Observer['onProgress'], signal: Observer['signal']): Promise<void>;
  };

type Step = {
  /** One imperative phrase for each change, such as `publish w1=8000`. The boot or start itself is not listed. */
  readonly changes: readonly string[];
  readonly apply: (observer: Observer) => Promise<unknown>;
};

export type UpChanges = {
  /** The state of the cluster before `up`. A cluster that is recreated counts as `absent`. */
  readonly was: 'absent' | 'stopped' | 'running';
  readonly steps: readonly Step[];
  readonly warnings: readonly string[];
  /** The subnet, mounts, disks, images and ports that the cluster has afterwards. A dry run always sets this. */
  readonly resources?: Pick<ClusterPlan, RuleField | 'ports' | 'requestedSubnet'>;
};

/**
 * Returns the steps that `up` must take, without changing anything. With `recreate`, the caller removes the
 * existing cluster before it applies the steps. Throws ClusterError if the spec is invalid, or differs from
 * the existing cluster in a way that needs a new cluster.
 */
export async function planUp(
  cluster: TargetCluster,
  options: UpOptions,
  { recreate = false, dryRun = false } = {},
): Promise<UpChanges> {
  const state = new ClusterState(options.home, options.spec.name);
  if (state.exists && !recreate) return planUpdate(cluster, state, options);
  // The boot validates the spec and prints the warnings itself. Validate it here only for a dry run, and for
  // `recreate`, where the old cluster would already be deleted when the boot finds an error.
  const validation = dryRun || recreate ? checkNewCluster(options) : Promise.resolve([]);
  const warnings = await validation.catch((error: unknown) => {
    throw editUpCommands(error, ({ extraArgs }) =>
      recreate ? { extraArgs: ['--recreate', ...extraArgs] } : {},
    );
  });
  const oldPlan = recreate ? cluster.plan : undefined;
  const containers = oldPlan === undefined ? [] : await listJoinedContainers(oldPlan);
  const boot: Step = {
    changes: containers.map(
      ({ name }) =>
        `${options.spec.runtime === 'docker' ? 'reconnect' : 'disconnect'} the container ${name}`,
    ),
    apply: (observer) =>
      createCluster({ ...options, ...observer }).finally(async () => {
        // Also do this after a failed boot, so that the user is warned about the containers that have no network.
        if (oldPlan !== undefined)
          await rejoinContainers(
            state.exists ? cluster.plan : oldPlan,
            containers,
            observer.onProgress,
          );
      }),
  };
  if (!dryRun) return { was: 'absent', steps: [boot], warnings: [] };
  const { ports = [], runtime, subnet } = options.spec;
  const resources = {
    ...planNodeRules(options.spec),
    ports,
    ...(runtime === 'docker' && subnet !== undefined && { requestedSubnet: subnet }),
  };
  return { was: 'absent', steps: [boot], warnings: warnings.map(({ text }) => text), resources };
}

/**
 * Applies `changes` and returns them. If another command has created the cluster in the meantime, plans again
 * for that cluster, and applies and returns the new changes instead.
 */
export async function applyUp(
  cluster: TargetCluster,
  options: UpOptions,
  changes: UpChanges,
): Promise<UpChanges> {
  for (const text of changes.warnings) options.onProgress?.({ kind: 'warning', text });
  try {
    for (const { apply } of changes.steps) await apply(options);
    return changes;
  } catch (error) {
    const state = new ClusterState(options.home, options.spec.name);
    const hasLostRace =
      changes.was === 'absent' && hasErrorCode(error, 'E_CLUSTER_EXISTS') && state.exists;
    if (!hasLostRace || cluster.plan.clusterFile !== options.spec.clusterFile)
      throw explainFullDisk(error, state.dir);
    return applyUp(cluster, options, await planUpdate(cluster, state, options));
  }
}

/** Throws ClusterError E_CLUSTER_EXISTS if `plan` differs from `spec` in a way that `up` cannot apply. */
export async function requireApplicable(
  spec: ClusterSpec,
  plan: ClusterPlan,
  isRunning: boolean,
  wasRunning = isRunning,
): Promise<void> {
  checkSpec(spec, plan);
  const hasOwnFiles = spec.composeProject === undefined;
  if (hasOwnFiles) checkCloudConfigTargets(spec, plan.nodes);
  if (isRunning) checkChangedSettings(plan, spec);
  const hasNewValue = findChangedSettings(spec.set ?? {}, plan).some(({ value }) => value !== '');
  const etcd = findHostEtcd(plan);
  if (etcd !== undefined && hasNewValue) {
    requireEtcd(plan);
    await checkFlags(spec, etcd);
  }
  if (listDifferences(spec, plan, isRunning).length === 0) return;
  // Call this only to throw on an invalid cloud-config, which the user must fix before the error below.
  if (hasOwnFiles) withCloudConfigs(plan, spec);
  throw clusterExistsError(spec, plan, wasRunning);
}

async function planUpdate(
  cluster: TargetCluster,
  state: ClusterState,
  options: UpOptions,
): Promise<UpChanges> {
  const { clusterFile } = options.spec;
  const wasRunning = await cluster.isRunning();
  const movedPlan =
    clusterFile === undefined ? undefined : planMove(cluster.plan, clusterFile, wasRunning);
  // Moving the project stops the cluster, so plan the other changes as for a stopped cluster.
  const isRunning = movedPlan === undefined && wasRunning;
  const plan = movedPlan ?? cluster.plan;
  const spec = await withValidators(options.spec, state);
  await requireApplicable(spec, plan, isRunning, wasRunning).catch((error: unknown) => {
    throw wasRunning ? error : adaptToStoppedCluster(error, plan.name, movedPlan !== undefined);
  });
  await checkPorts(options.home, spec);
  const imageWarnings = await checkImages(plan, spec.loadImage ?? []);
  if (isRunning) return planRollout(cluster, state, spec, options.signal);
  const changes = await planStart(cluster, state, spec, plan);
  const start = { ...changes, warnings: [...changes.warnings, ...imageWarnings] };
  if (clusterFile === undefined || movedPlan === undefined) return start;
  checkNewMounts(movedPlan, options.home);
  const move: Step = {
    changes: [
      ...(wasRunning ? ['restart all nodes'] : []),
      `move from ${cluster.plan.clusterFile} to ${clusterFile}, with all data`,
    ],
    async apply({ onProgress, signal }) {
      const step = { kind: 'step', name: 'move' } as const;
      const startedAt = systemClock.now();
      onProgress?.({ ...step, state: 'started' });
      await cluster.stop(onProgress);
      await moveProject(state, clusterFile, signal);
      const ms = Math.round(systemClock.now() - startedAt);
      onProgress?.({ ...step, state: 'done', ms, text: clusterFile });
    },
  };
  return { ...start, steps: [move, ...start.steps] };
}

async function planStart(
  cluster: TargetCluster,
  state: ClusterState,
  spec: ClusterSpec,
  plan: ClusterPlan,
): Promise<UpChanges> {
  const { plan: newPlan, warnings } = withCloudConfigs(plan, spec);
  requireEtcd(newPlan);
  requireMounts(newPlan);
  rejectKeptAddresses(newPlan);
  requireNoHostEtcd(newPlan);
  const start: Step = {
    // Pass `true` (running) to also list the differences that a running cluster would reject, because the
    // start applies them.
    changes: [
      ...listDifferences(spec, plan, true).map((text) => `update ${text}`),
      ...(plan.compose === undefined ? listAddedRules(plan, spec) : []),
      ...listNewSettings(plan, spec),
    ],
    apply({ onProgress, signal }) {
      // Read the plan again. If the project has just moved, the daemon may have written the plan before it stopped.
      state.writePlan(withCloudConfigs(cluster.plan, spec).plan);
      return cluster.startAvailable(onProgress, signal);
    },
  };
  const edits = await planBindEdits(cluster, state, newPlan, []);
  return { was: 'stopped', steps: [...edits, start], resources: newPlan, warnings };
}

async function planRollout(
  cluster: TargetCluster,
  state: ClusterState,
  spec: ClusterSpec,
  signal?: AbortSignal,
): Promise<UpChanges> {
  const { plan } = cluster;
  const { publish, loadImage = [] } = spec;
  const daemon = new DaemonClient(state);
  const warnings = [...listChangedFileWarnings(spec, plan)];
  // Skip the status until the first boot has finished, because the nodes cannot be inspected while another
  // command is still running that boot.
  const status = state.isVerified ? await cluster.status({ units: false }) : undefined;
  const downNodes = status ? selectNodesToStart(status, await cluster.faults()) : [];
  const images = status
    ? await listOutdatedImages(cluster, loadImage, signal)
    : loadImage.map((image) => ({ image, nodes: ['the nodes that lack it'] }));
  const repairs = status ? await planMountRepairs(cluster, (text) => warnings.push(text)) : [];
  const steps: (Step & { readonly isNeeded?: boolean })[] = [
    ...(status ? await planBindEdits(cluster, state, plan, status.nodes) : []),
    {
      changes: [
        ...(hasOutdatedDaemon(state) && !state.isTemporary ? ['replace the outdated daemon'] : []),
        ...downNodes.map(({ name }) => `start ${name}`),
      ],
      // Run this step even without changes, because it also waits for a boot in progress and resumes services.
      isNeeded: true,
      apply: (observer) => cluster.startAvailable(observer.onProgress, observer.signal),
    },
    {
      changes: listAddedRules(plan, spec),
      apply: () => daemon.call('addRules', { publish, loadImage }),
    },
    {
      changes: images.map(({ image, nodes }) => `load ${image} into ${nodes.join(' ')}`),
      // `images` only covers running nodes, so also run this step if a node is not running. That node gets
      // the image if it has started by then, and otherwise causes a warning.
      isNeeded: status?.nodes.some((node) => node.state !== 'running') === true,
      apply: (observer) => loadImages(cluster, loadImage, observer),
    },
    {
      changes: repairs.map(({ node, paths }) => `reboot ${node} to mount ${paths.join(' ')} again`),
      apply: (observer) =>
        repairMounts(
          cluster,
          repairs.map(({ node }) => node),
          observer,
        ),
    },
    {
      changes: listNewSettings(plan, spec),
      apply: (observer) => deploySettings(state, daemon, { ...observer, spec }),
    },
  ];
  return {
    was: 'running',
    resources: withAddedRules(plan, spec),
    steps: steps.filter(({ changes, isNeeded = false }) => isNeeded || changes.length > 0),
    warnings,
  };
}

function listNewSettings(plan: ClusterPlan, { set = {} }: ClusterSpec): readonly string[] {
  return findChangedSettings(set, plan)
    .filter(({ name }) => !settingsWithOwnFlag.includes(name))
    .map(({ name, value }) => (value === '' ? `unset ${name}` : `set ${name}=${value}`));
}
