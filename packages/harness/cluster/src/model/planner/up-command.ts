// Builds the `corral up` command line for a spec, for errors that suggest booting the cluster
// differently.
import { shellQuote } from '@corral/kit';
import { keepOutsideEtcdOption } from '@corral/kit/internal';
import { presetLayouts, builtInName, presets } from '../plan/presets.js';
import type { Preset } from '../plan/presets.js';
import { hasUnknownKeys } from '../plan/cloud-config.js';
import { requestedSettings, formatSetOptions } from '../store-settings/requested-settings.js';
import { requestedFailover } from '../store-settings/failover-setting.js';
import type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
  CloudConfigTarget,
  Role,
} from '../plan/cluster-plan.js';
import {
  cloudConfigOption,
  countKeys,
  findRoleCloudConfig,
  listNodeFiles,
  listSlots,
  roles,
  slotIndex,
  slotName,
  slotOf,
} from '../plan/node-slots.js';
import { formatRule, formatRuleOptions, ruleFields, splitTarget } from '../plan/rule-syntax.js';
import type { RuleField } from '../plan/rule-syntax.js';

/** Returns undefined for a user's own file. */
function findPresetOfFile(role: Role, file: CloudConfigFile | undefined): Preset | undefined {
  return file === undefined
    ? 'plain'
    : presets.find((preset) => file.file === builtInName(role, preset));
}

export function inferPreset({ preset, cloudConfigs }: ClusterSpec): Preset {
  const filePresets = roles.map((role) => findPresetOfFile(role, cloudConfigs[role]));
  return (
    preset ??
    filePresets.find((candidate) => candidate !== undefined && candidate !== 'plain') ??
    'plain'
  );
}

export function formatUpCommand(spec: ClusterSpec, extraArgs = ''): `corral up ${string}` {
  const { name, runtime, store, failover, central, workers, ignoreUnknown } = spec;
  const formatFile = (target: CloudConfigTarget, file: CloudConfigFile): string =>
    cloudConfigOption(target, cloudConfigArgument(file, spec.kept?.includes(target) === true));
  const files = roles.flatMap((role) => {
    const file = spec.cloudConfigs[role];
    const isUserFile = file !== undefined && findPresetOfFile(role, file) === undefined;
    return [
      ...(isUserFile ? [formatFile(role, file)] : []),
      ...listNodeFiles(spec.cloudConfigs, role).map((entry) => formatFile(...entry)),
    ];
  });
  const preset = inferPreset(spec);
  // A cluster file may have other counts than the preset.
  const defaults = spec.clusterFile === undefined ? presetLayouts[preset] : undefined;
  const args = [
    shellQuote(name),
    ...(extraArgs === '' ? [] : [extraArgs]),
    ...(spec.clusterFile === undefined ? [] : [`--config ${shellQuote(spec.clusterFile)}`]),
    ...(spec.devCodeDir === undefined ? [] : ['--dev']),
    ...(preset === 'plain' ? [] : [`--preset ${preset}`]),
    ...(store === 'etcd' || spec.clusterFile !== undefined ? [`--store ${store ?? 'corral'}`] : []),
    ...(failover === undefined ? [] : [`--failover ${failover}`]),
    ...(spec.outsideEtcd === 'keep' ? [keepOutsideEtcdOption] : []),
    ...formatSetOptions(spec.set ?? {}),
    ...(spec.from === undefined ? [] : [`--from ${shellQuote(spec.from)}`]),
    ...formatPortOptions(spec.ports),
    ...(runtime === undefined ? [] : [`--runtime ${runtime}`]),
    ...(central === defaults?.central ? [] : [`--central ${central}`]),
    ...(workers === defaults?.workers ? [] : [`--workers ${workers}`]),
    ...files,
    ...formatRuleOptions(spec),
    ...(ignoreUnknown ? ['--ignore-unknown'] : []),
  ];
  return `corral up ${args.join(' ')}`;
}

export function formatPortOptions(ports: readonly number[] = []): readonly string[] {
  return ports.map((port) => `--port ${port}`);
}

/** Returns a spec that would create a cluster like the existing one. */
export function planToSpec(plan: ClusterPlan): ClusterSpec {
  const { name, runtime, nodes, etcd, data, ports, outsideEtcd } = plan;
  const nodesWithRole = (role: Role): ClusterPlan['nodes'] =>
    nodes.filter((node) => node.role === role);
  const cloudConfigs = Object.fromEntries(
    roles.flatMap((role) => {
      const file = findRoleCloudConfig(plan, role);
      return file === undefined ? [] : [[role, file]];
    }),
  );
  const failover = requestedFailover({ nodes });
  const spec = {
    name,
    runtime,
    central: nodesWithRole('central').length,
    workers: nodesWithRole('worker').length,
    cloudConfigs,
    kept: roles,
    ...(etcd === undefined ? {} : { store: 'etcd' as const }),
    ...(failover === undefined ? {} : { failover }),
    ...(data === undefined ? {} : { from: data.path }),
    ...(ports === undefined ? {} : { ports }),
    ...(outsideEtcd === 'keep' ? { outsideEtcd } : {}),
    ...(plan.clusterFile === undefined ? {} : { clusterFile: plan.clusterFile }),
    set: requestedSettings(plan),
    ignoreUnknown: nodes.some((node) => hasUnknownKeys(node)),
  };
  return toNewClusterSpec(spec, plan);
}

/**
 * Turns a spec for an existing cluster into one for a new cluster, in which the nodes still have
 * their own files and rules. A new cluster has no gaps, so those of w3 move to w2 if w2 was removed.
 */
export function toNewClusterSpec(spec: ClusterSpec, plan: ClusterPlan): ClusterSpec {
  const { nodes } = plan;
  const newTargets = new Map<CloudConfigTarget, CloudConfigTarget>(
    roles.map((role) => [role, role]),
  );
  const cloudConfigs: { -readonly [Target in CloudConfigTarget]?: CloudConfigFile } = {};
  const kept = [...(spec.kept ?? [])];
  let { ignoreUnknown } = spec;
  for (const role of roles) {
    const roleFile = spec.cloudConfigs[role];
    if (roleFile !== undefined) cloudConfigs[role] = roleFile;
    const slots = listSlots(nodes, role, spec[countKeys[role]]).toSorted(
      (a, b) => slotIndex(a) - slotIndex(b),
    );
    for (const [i, slot] of slots.entries()) {
      const newSlot = slotName(role, i + 1);
      newTargets.set(slot, newSlot);
      const requested = spec.cloudConfigs[slot];
      const node = nodes.find((candidate) => slotOf(candidate) === slot);
      if (requested !== undefined) cloudConfigs[newSlot] = requested;
      else if (node?.ownCloudConfig !== undefined) {
        cloudConfigs[newSlot] = node.cloudConfig;
        kept.push(newSlot);
        ignoreUnknown ||= hasUnknownKeys(node);
      }
    }
  }
  return { ...spec, cloudConfigs, kept, ignoreUnknown, ...retargetRules(spec, plan, newTargets) };
}

/** Returns the rules of `spec`, or else of `plan`, without those for nodes that were removed. */
function retargetRules(
  spec: ClusterSpec,
  plan: ClusterPlan,
  newTargets: ReadonlyMap<CloudConfigTarget, CloudConfigTarget>,
): Pick<ClusterSpec, RuleField> {
  const rules: Partial<Record<RuleField, readonly string[]>> = {};
  for (const field of ruleFields) {
    const texts = spec[field] ?? plan[field]?.map(formatRule);
    if (texts === undefined) continue;
    rules[field] = texts.flatMap((text) => {
      const { target, value } = splitTarget(field, text);
      if (target === undefined) return text;
      return newTargets.has(target) ? `${newTargets.get(target)}=${value}` : [];
    });
  }
  return rules;
}

/**
 * A file from the stored plan is given by its absolute path, because the working directory may have
 * changed. Piped input has no path, so it gets the placeholder FILE.
 */
function cloudConfigArgument({ file, path }: CloudConfigFile, isFromStoredPlan: boolean): string {
  if (path === undefined) return 'FILE';
  return isFromStoredPlan ? path : file;
}
