// Builds the `corral up` command line for a spec, for errors that suggest booting the cluster
// differently.
import { shellQuote, ClusterError, uncheckedRemedy } from '@corral/kit';
import type { BootCommand, Suggestion } from '@corral/kit';
import { presetLayouts, builtInName, presets } from '../plan/presets.js';
import type { Preset } from '../plan/presets.js';
import { getDefaultComposeDisk } from '../plan/compose-plan.js';
import { hasUnknownKeys } from '../plan/cloud-config.js';
import { requestedSettings, toFlagEntries } from '../store-settings/requested-settings.js';
import { requestedFailover } from '../store-settings/failover-setting.js';
import type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
  CloudConfigTarget,
  Role,
} from '../plan/cluster-plan.js';
import {
  countKeys,
  findRoleCloudConfig,
  listNodeFiles,
  listSlots,
  roles,
  slotIndex,
  slotName,
  slotOf,
} from '../plan/node-slots.js';
import { formatRule, ruleFields, splitTargets } from '../plan/rule-syntax.js';
import type { RuleField } from '../plan/rule-syntax.js';
import { formatOptions, omitEqualOptions, toArguments } from '../plan/raw-options.js';
import type { RawOptions } from '../plan/raw-options.js';
import type { OptionField } from '../plan/options.js';

/** Returns the preset that a built-in cloud-config comes from, or undefined for a user's own file. */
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
  return formatCommand(toBootCommand(spec, { extraArgs: extraArgs === '' ? [] : [extraArgs] }));
}

/**
 * Returns a suggestion to boot `spec` with `corral up`. The suggestion keeps its options as data, so that it
 * can be rewritten for `corral run` or for a cluster file.
 */
export function suggestUp(spec: ClusterSpec, additions: Partial<BootCommand> = {}): Suggestion {
  return toSuggestion(toBootCommand(spec, additions));
}

export function suggestRecreate(spec: ClusterSpec): Suggestion {
  return suggestUp(spec, { extraArgs: ['--recreate'], suffix: '  # deletes its data' });
}

export function suggestCorralStore(spec: ClusterSpec, reason = ''): Suggestion {
  return suggestUp({ ...spec, store: undefined }, { suffix: `  # uses Corral's etcd${reason}` });
}

/** Applies `edit` to each `corral up` command that a ClusterError suggests. Returns any other error unchanged. */
export function editUpCommands(
  error: unknown,
  edit: (command: BootCommand) => Partial<BootCommand>,
): unknown {
  if (!(error instanceof ClusterError)) return error;
  return error.mapSuggestions((suggestion) =>
    suggestion.kind === 'boot' ? toSuggestion({ ...suggestion, ...edit(suggestion) }) : suggestion,
  );
}

function toBootCommand(
  spec: ClusterSpec,
  { extraArgs = [], ...additions }: Partial<BootCommand>,
): BootCommand {
  return {
    name: spec.name,
    config: spec.clusterFile,
    options: listUpOptions(spec),
    extraArgs: spec.devCodeDir === undefined ? extraArgs : [...extraArgs, '--dev'],
    ...additions,
  };
}

function toSuggestion(command: BootCommand): Suggestion {
  const { prefix = '', suffix = '' } = command;
  return {
    ...command,
    kind: 'boot',
    text: uncheckedRemedy(`${prefix}${formatCommand(command)}${suffix}`),
  };
}

function formatCommand({ name, extraArgs, config, options }: BootCommand): `corral up ${string}` {
  const configArgs = config === undefined ? [] : ['--config', shellQuote(config)];
  return `corral up ${[shellQuote(name), ...extraArgs, ...configArgs, ...toArguments(options)].join(' ')}`;
}

/**
 * Returns the `corral up` options for `spec`. Omits default values, unless they may be needed to override a
 * cluster file.
 */
export function listUpOptions(spec: ClusterSpec): RawOptions {
  const preset = inferPreset(spec);
  const userFiles = roles.flatMap((role) => {
    const file = spec.cloudConfigs[role];
    const isUserFile = file !== undefined && findPresetOfFile(role, file) === undefined;
    return [
      ...(isUserFile ? [[role, file] as const] : []),
      ...listNodeFiles(spec.cloudConfigs, role),
    ];
  });
  const set = Object.fromEntries(toFlagEntries(spec.set ?? {}));
  const options = {
    ...formatOptions({ ...spec, name: undefined, preset, store: spec.store ?? 'corral', set }),
    'cloud-config': userFiles.map(
      ([target, file]) =>
        `${target}=${cloudConfigArgument(file, spec.kept?.includes(target) === true)}`,
    ),
  };
  const { central, workers } = presetLayouts[preset];
  const defaults = formatOptions({
    preset: 'plain',
    outsideEtcd: 'redirect',
    enableV3: true,
    ...(spec.clusterFile === undefined && { store: 'corral', central, workers }),
  });
  return omitEqualOptions(options, {
    ...defaults,
    ...(spec.compose !== undefined && listComposeDefaults(options)),
  });
}

/** Returns those of `options` that follow from the Compose files. */
function listComposeDefaults(options: RawOptions): RawOptions {
  const flags = ['runtime', 'central', 'workers', 'cloud-config', 'mount', 'load-image', 'publish'];
  return {
    ...Object.fromEntries(flags.map((flag) => [flag, options[flag]])),
    disk: [getDefaultComposeDisk()],
  };
}

/** The options that a plan does not store directly. A preset, for example, is stored as its cloud-configs. */
type ConvertedField = RuleField | 'preset' | 'enableV3' | 'ignoreUnknown';

/** Returns the options that a cluster keeps when a later `corral up` omits them. */
export function readStoredOptions(
  plan: ClusterPlan,
): Required<Pick<ClusterSpec, Exclude<OptionField, ConvertedField>>> {
  const countNodes = (role: Role): number => plan.nodes.filter((node) => node.role === role).length;
  const roleFiles = roles.flatMap((role) => {
    const file = findRoleCloudConfig(plan, role);
    return file === undefined ? [] : [[role, file] as const];
  });
  return {
    name: plan.name,
    compose: plan.compose?.files,
    runtime: plan.runtime,
    subnet: plan.requestedSubnet,
    central: countNodes('central'),
    workers: countNodes('worker'),
    cloudConfigs: Object.fromEntries(roleFiles),
    store: plan.etcd === undefined ? 'corral' : 'etcd',
    replace: plan.replace,
    failover: requestedFailover(plan),
    from: plan.data?.path,
    ports: plan.ports,
    outsideEtcd: plan.outsideEtcd,
    allowHostEtcd: plan.allowHostEtcd,
    set: requestedSettings(plan),
  };
}

/** Returns a spec that would create a cluster like the existing one. */
export function planToSpec(plan: ClusterPlan): ClusterSpec {
  const { clusterFile, nodes } = plan;
  const ignoreUnknown = nodes.some((node) => hasUnknownKeys(node));
  return toNewClusterSpec(
    { ...readStoredOptions(plan), kept: roles, clusterFile, ignoreUnknown },
    plan,
  );
}

/**
 * Turns a spec for an existing cluster into a spec for a new cluster, in which the nodes keep their own files
 * and rules. A new cluster numbers its nodes without gaps, so if w2 was removed, the file and the rules of w3
 * move to w2.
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

/**
 * Returns the rules of `spec`, or else of `plan`, with their targets renamed according to `newTargets`. Drops
 * the rules for nodes that were removed.
 */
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
      const scopes = splitTargets(field, text);
      const [first] = scopes;
      if (first?.target === undefined) return text;
      const targets = scopes.flatMap(({ target }) => (target && newTargets.get(target)) ?? []);
      return targets.length === 0 ? [] : `${targets.join(',')}=${first.value}`;
    });
  }
  return rules;
}

/**
 * Returns the path to use in a suggested `--cloud-config` option. A file from the stored plan is given by its
 * absolute path, because the working directory may have changed. Piped input has no path, so it gets the
 * placeholder FILE.
 */
function cloudConfigArgument({ file, path }: CloudConfigFile, isFromStoredPlan: boolean): string {
  if (path === undefined) return 'FILE';
  return isFromStoredPlan ? path : file;
}
