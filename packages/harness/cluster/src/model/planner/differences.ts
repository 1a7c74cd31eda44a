// Describes how an existing cluster differs from the requested spec, and suggests commands that
// reconcile them without losing data.
import { resolve } from 'node:path';
import { ClusterError, joinRemedies, tryOrUndefined } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { readCloudConfig } from '../plan/cloud-config.js';
import {
  cloudConfigOption,
  findRoleCloudConfig,
  listSlots,
  nodesSharingFile,
  slotOf,
} from '../plan/node-slots.js';
import { capabilitiesOf } from '../runtime/capabilities.js';
import { addNodesCommand, addNodeWithFileCommand, nameFlag } from '../status/missing-nodes.js';
import { requestedCloudConfig, builtInCloudConfig } from './plan.js';
import { listComposeChanges } from './compose-changes.js';
import { planDisks, planMounts, withAddedRules } from './node-rules.js';
import { formatRule } from '../plan/rule-syntax.js';
import { withCloudConfig } from './reload.js';
import {
  findChangedSettings,
  formatSetOptions,
  requestedSettings,
  settingsWithOwnFlag,
} from '../store-settings/requested-settings.js';
import { failoverCommand, effectiveFailover } from '../store-settings/failover-setting.js';
import { outsideEtcdCommand } from '../store-settings/outside-etcd.js';
import { enableV3Command, servesV3 } from '../store-settings/v3-setting.js';
import {
  readStoredOptions,
  formatUpCommand,
  suggestRecreate,
  toNewClusterSpec,
} from './up-command.js';
import type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  NodeSlot,
  Role,
} from '../plan/cluster-plan.js';
import { formatOptions, omitEqualOptions, toArguments } from '../plan/raw-options.js';
import { optionList } from '../plan/options.js';
import type { OptionField } from '../plan/options.js';
import { clusterNetwork } from '../plan/addresses.js';
import { isWithin, parseSubnetOption } from '../plan/subnet-option.js';

type Difference = { readonly text: string; readonly remedy?: Remedy };

const fieldsWithComparison: readonly OptionField[] = [
  'name',
  'compose',
  'central',
  'workers',
  'cloudConfigs',
  'failover',
  'from',
  'ports',
  'outsideEtcd',
  'allowHostEtcd',
  'set',
  'subnet',
];

/**
 * Describes how `spec` differs from the existing cluster. For a stopped cluster, omits differences that the
 * next start would apply, such as a new cloud-config.
 */
export function listDifferences(
  spec: ClusterSpec,
  plan: ClusterPlan,
  running = true,
): readonly string[] {
  // New ports and images do not count as differences. This call only throws if they are invalid.
  if (!usesCompose(spec, plan)) withAddedRules(plan, spec);
  return compare(spec, plan, running).map(({ text }) => text);
}

function compare(spec: ClusterSpec, plan: ClusterPlan, running: boolean): readonly Difference[] {
  const diffs = [...compareFixedOptions(spec, plan), ...compareSubnet(spec, plan)];
  if (requestsDifferentData(spec, plan)) {
    diffs.push({ text: `data: ${plan.data?.path ?? 'its own'} -> ${spec.from}` });
  }
  if (spec.devCodeDir !== undefined) diffs.push({ text: '--dev needs a first boot' });
  // Report a missing v3 API only for a running cluster, because a stopped one enables it at its next start.
  if (running && spec.enableV3 === true && !servesV3(plan)) {
    diffs.push({ text: 'v3 API: off -> on', remedy: enableV3Command(spec.name) });
  }
  const { name, failover } = spec;
  const currentFailover = effectiveFailover(plan);
  if (running && failover !== undefined && failover !== currentFailover) {
    const remedy = failoverCommand(name, failover);
    diffs.push({ text: `failover: ${currentFailover} -> ${failover}`, remedy });
  }
  const { outsideEtcd: currentMode = 'keep' } = plan;
  if (spec.outsideEtcd !== undefined && spec.outsideEtcd !== currentMode) {
    const text = `outside etcd: ${currentMode} -> ${spec.outsideEtcd}`;
    const remedy = outsideEtcdCommand(plan, spec.outsideEtcd);
    if (remedy === undefined) diffs.push({ text });
    else if (running) diffs.push({ text, remedy });
  }
  if (running && spec.allowHostEtcd === true && plan.allowHostEtcd !== true) {
    diffs.push({
      text: 'host etcd: refused -> allowed',
      remedy: `corral stop ${name} && corral up ${name} --allow-host-etcd`,
    });
  }
  const [ports, currentPorts] = [spec.ports, plan.ports ?? []].map((list) =>
    list?.toSorted((a, b) => a - b).join(' '),
  );
  if (running && ports !== undefined && ports !== currentPorts) {
    diffs.push({
      text: `ports: ${currentPorts || 'none'} -> ${ports || 'none'}`,
      remedy: `corral stop ${name} && corral up ${name} ${toArguments(formatOptions({ ports: spec.ports })).join(' ')}`,
    });
  }
  if (!usesCompose(spec, plan)) diffs.push(...compareMountsAndDisks(spec, plan));
  // Only `settingsWithOwnFlag` count as differences. All other settings can be rolled out to a running
  // cluster.
  const changed = findChangedSettings(spec.set ?? {}, plan).filter(
    (setting) => running && settingsWithOwnFlag.includes(setting.name),
  );
  diffs.push(
    ...changed.map(({ name: setting, before: previous, value }): Difference => {
      const option = formatSetOptions({ [setting]: value }).join('');
      return {
        text: `${setting}: ${previous === '' ? 'default' : previous} -> ${value === '' ? 'default' : value}`,
        remedy: `corral stop ${name} && corral up ${name} ${option}`,
      };
    }),
  );
  if (usesCompose(spec, plan)) return [...diffs, ...compareCompose(spec, plan, running)];
  for (const role of ['central', 'worker'] as const) {
    diffs.push(...compareNodeCount(spec, plan, role));
    // Skip the comparison if the cluster is stopped and a cloud-config is requested, because the next start
    // applies that file. If none is requested, still compare: a start does not restore the built-in file.
    const requested = requestedCloudConfig(spec, role, plan);
    if (running || requested === undefined) {
      diffs.push(...compareCloudConfig(spec, plan, role, requested));
    }
  }
  if (running) diffs.push(...compareNodeFiles(spec, plan));
  return diffs;
}

function usesCompose(spec: ClusterSpec, plan: ClusterPlan): boolean {
  return (spec.composeProject ?? plan.compose) !== undefined;
}

function compareCompose(
  spec: ClusterSpec,
  plan: ClusterPlan,
  running: boolean,
): readonly Difference[] {
  const changes = listComposeChanges(spec, plan);
  if (changes.some(({ needsNewNodes }) => needsNewNodes)) return changes;
  const remedy: Remedy = `corral stop ${spec.name} && ${formatUpCommand(spec)}  # keeps the volumes`;
  return running ? changes.map(({ text }) => ({ text, remedy })) : [];
}

/**
 * Compares the options that are not in `fieldsWithComparison`. They cannot change after the cluster is
 * created.
 */
function compareFixedOptions(spec: ClusterSpec, plan: ClusterPlan): readonly Difference[] {
  const stored = readStoredOptions(plan);
  const current = formatOptions(stored);
  const changed = omitEqualOptions(formatOptions(spec), current);
  return optionList
    .filter(
      ({ field, flag }) =>
        field in stored && flag in changed && !fieldsWithComparison.includes(field),
    )
    .map(({ flag }) => ({
      text: `${flag}: ${current[flag]?.join(' ') ?? 'none'} -> ${changed[flag]?.join(' ')}`,
    }));
}

function compareSubnet({ subnet }: ClusterSpec, plan: ClusterPlan): readonly Difference[] {
  if (subnet === undefined || !capabilitiesOf(plan).hasOwnNetwork) return [];
  const current = clusterNetwork(plan).subnet;
  return isWithin(parseSubnetOption(current), parseSubnetOption(subnet))
    ? []
    : [{ text: `subnet: ${current} -> ${subnet}` }];
}

function requestsDifferentData({ from }: ClusterSpec, { data }: ClusterPlan): boolean {
  return from !== undefined && resolve(from) !== data?.path;
}

/**
 * Compares the mounts and disks, which are fixed when a node is created. If the spec omits `mount` or `disk`,
 * the existing rules are kept and no difference is reported.
 */
function compareMountsAndDisks(spec: ClusterSpec, plan: ClusterPlan): readonly Difference[] {
  const planned = { mount: planMounts(spec, plan), disk: planDisks(spec, plan) };
  return (['mount', 'disk'] as const).flatMap((field) => {
    if (spec[field] === undefined) return [];
    const [current, requested] = [plan[field] ?? [], planned[field]].map(
      (rules) => rules.map(formatRule).toSorted().join(' ') || 'none',
    );
    return current === requested ? [] : [{ text: `${field}s: ${current} -> ${requested}` }];
  });
}

function compareNodeCount(spec: ClusterSpec, plan: ClusterPlan, role: Role): readonly Difference[] {
  const requestedCount = role === 'central' ? spec.central : spec.workers;
  const names = plan.nodes.filter((node) => node.role === role).map(({ name }) => name);
  if (names.length === requestedCount) return [];
  const text = `${role}: ${names.length} -> ${requestedCount}`;
  const flag = nameFlag(spec.name);
  const missingCount = requestedCount - names.length;
  const remedy =
    missingCount > 0
      ? formatAddCommands(
          spec,
          role,
          listSlots(plan.nodes, role, requestedCount).slice(names.length),
        )
      : joinRemedies(
          names
            .slice(Math.max(requestedCount, 0))
            .map((name): Remedy => `corral node rm ${name}${flag}`),
        );
  return [{ text, remedy }];
}

function formatAddCommands(spec: ClusterSpec, role: Role, newSlots: readonly NodeSlot[]): Remedy {
  const { name, ignoreUnknown } = spec;
  const files = newSlots.map((slot) => spec.cloudConfigs[slot]);
  if (files.every((file) => file === undefined)) return addNodesCommand(role, files.length, name);
  return joinRemedies(
    files.map((file) =>
      file === undefined
        ? addNodesCommand(role, 1, name)
        : addNodeWithFileCommand(role, file.file, name, ignoreUnknown),
    ),
  );
}

/**
 * Compares the cloud-configs that `spec` has for individual nodes. The suggested restart of the cluster
 * applies all new files at once.
 */
function compareNodeFiles(spec: ClusterSpec, plan: ClusterPlan): readonly Difference[] {
  const changes = plan.nodes.flatMap((node) => {
    const requested = spec.cloudConfigs[slotOf(node)];
    if (requested === undefined || requested.text === node.cloudConfig.text) return [];
    const isEdited = requested.path !== undefined && requested.path === node.cloudConfig.path;
    return [{ node, file: requested.file, isEdited }];
  });
  const options = changes.map(({ node, file }) => cloudConfigOption(slotOf(node), file));
  if (spec.ignoreUnknown) options.push('--ignore-unknown');
  return changes.map(({ node, file, isEdited }): Difference =>
    isEdited
      ? describeChangedFile(node, [node.name], plan, spec)
      : {
          text: `${node.name} cloud-config: ${node.cloudConfig.file} -> ${file}`,
          remedy: `corral stop ${spec.name} && corral up ${spec.name} ${options.join(' ')}`,
        },
  );
}

function compareCloudConfig(
  spec: ClusterSpec,
  plan: ClusterPlan,
  role: Role,
  requested: CloudConfigFile | undefined,
): readonly Difference[] {
  const { file: name, text } = requested ?? builtInCloudConfig(role, plan);
  // Compare built-in files by name, because another version of Corral may have written a different
  // text.
  const isSame = (cloudConfig: CloudConfigFile): boolean =>
    cloudConfig.text === text ||
    (spec.cloudConfigs[role] === undefined && cloudConfig.file === name);
  if (spec.kept?.includes(role) === true) return [];
  const isSamePath = ({ path }: CloudConfigFile): boolean =>
    path !== undefined && path === requested?.path;
  const describeReplacement = ({ file }: CloudConfigFile): Difference => ({
    text: `${role} cloud-config: ${file} -> ${name}`,
    ...(requested === undefined
      ? {}
      : {
          remedy: `corral stop ${spec.name} && corral up ${spec.name} ${formatCloudConfigFlag(spec, role, requested)}`,
        }),
  });
  const sharingNodes = nodesSharingFile(plan.nodes, role);
  if (sharingNodes.length === 0) {
    // No node uses the role's file, so compare the file that `node add` would use: the stored file, or else the
    // preset's. Ignore edits to the stored file, because `node add` rereads it.
    const stored = findRoleCloudConfig(plan, role);
    if (requested === undefined || (stored ?? spec.cloudConfigs[role]) === undefined) return [];
    const current = stored ?? builtInCloudConfig(role, plan);
    return isSame(current) || isSamePath(current) ? [] : [describeReplacement(current)];
  }
  const differingNodes = sharingNodes.filter(
    (node) => spec.cloudConfigs[slotOf(node)] === undefined && !isSame(node.cloudConfig),
  );
  const [first] = differingNodes;
  if (first === undefined) return [];
  if (!isSamePath(first.cloudConfig)) return [describeReplacement(first.cloudConfig)];
  const names = differingNodes.map(({ name }) => name);
  return [describeChangedFile(first, names, plan, spec)];
}

function formatCloudConfigFlag(
  { cloudConfigs, preset }: ClusterSpec,
  role: Role,
  requested: CloudConfigFile,
): string {
  return cloudConfigs[role] === undefined
    ? `--preset ${preset}`
    : cloudConfigOption(role, requested.file);
}

function describeChangedFile(
  node: NodePlan,
  names: readonly string[],
  plan: ClusterPlan,
  spec: ClusterSpec,
): Required<Difference> {
  const flag = nameFlag(plan.name);
  const { file } = node.cloudConfig;
  return {
    text: `${node.ownCloudConfig === undefined ? node.role : node.name} cloud-config: ${file} has changed since ${names.join(' ')} started`,
    remedy:
      findRequiredFix(node, plan, spec) ??
      joinRemedies(names.map((name): Remedy => `corral node restart ${name}${flag}`)),
  };
}

/** Returns a remedy if the node's changed cloud-config cannot be applied, or undefined if it is valid. */
function findRequiredFix(node: NodePlan, plan: ClusterPlan, spec: ClusterSpec): Remedy | undefined {
  const { file, path } = node.cloudConfig;
  try {
    withCloudConfig(plan, node, readCloudConfig(file, path), { ...spec, ignoreUnknown: false });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const { message, remedies } = error;
    const [remedy] = remedies;
    if (remedy?.startsWith('corral ') === true) return remedy;
    const [location = ''] = message.startsWith(file)
      ? (/^(:\d+)*/.exec(message.slice(file.length)) ?? [])
      : [];
    const reason =
      location === '' ? message : message.slice(file.length + location.length).trimStart();
    return `correct ${file}${location} first: ${reason}`;
  }
}

/**
 * Returns a warning for each cloud-config file that has changed since its nodes started, with the
 * commands that apply the change. Skips deleted files, and nodes for which `spec` requests a file.
 */
export function listChangedFileWarnings(spec: ClusterSpec, plan: ClusterPlan): readonly string[] {
  const groups = new Map<string, { readonly first: NodePlan; readonly names: string[] }>();
  for (const node of plan.nodes) {
    const { name, role, cloudConfig } = node;
    const isOwn = node.ownCloudConfig !== undefined;
    const isKept =
      spec.cloudConfigs[slotOf(node)] === undefined &&
      (isOwn || spec.kept?.includes(role) === true);
    if (!isKept || !hasChanged(cloudConfig)) continue;
    const file = `${isOwn ? name : role} ${cloudConfig.path}`;
    groups.getOrInsert(file, { first: node, names: [] }).names.push(name);
  }
  return [...groups.values()].map(({ first, names }) => {
    const { text, remedy } = describeChangedFile(first, names, plan, spec);
    return `${text}: ${remedy}`;
  });
}

function hasChanged({ file, path, text }: CloudConfigFile): boolean {
  if (path === undefined) return false;
  return tryOrUndefined(() => readCloudConfig(file, path).text !== text) ?? false;
}

export function clusterExistsError(
  spec: ClusterSpec,
  plan: ClusterPlan,
  running: boolean,
): ClusterError {
  const { name } = spec;
  const count = (role: Role): number => plan.nodes.filter((node) => node.role === role).length;
  const diffs = compare(spec, plan, running);
  const descriptions = diffs.map(({ text }) => text);
  const differencesText =
    diffs.length === 0 ? '' : `; your options differ from it: ${descriptions.join(', ')}`;
  const sizeText = `${plan.compose === undefined ? `${count('central')}+` : ''}${count('worker')} nodes`;
  const state = running ? `has been running since ${plan.createdAt}` : 'already exists (stopped)';
  const newSpec = toNewClusterSpec(
    { ...spec, set: { ...requestedSettings(plan), ...spec.set } },
    plan,
  );
  // Suggest the subnet for a second cluster only if the existing cluster is outside it. Otherwise the existing
  // cluster may occupy the entire range.
  const secondSubnet = compareSubnet(spec, plan).length > 0 ? spec.subnet : undefined;
  const remedies = [
    ...new Set(diffs.flatMap(({ remedy }) => (remedy === undefined ? [] : [remedy]))),
  ];
  return new ClusterError(
    'E_CLUSTER_EXISTS',
    `"${name}" ${state} with ${sizeText}${differencesText}`,
    {
      details: { differences: descriptions },
      remedies: [
        // Keep at most two, so that recreating the cluster is among the three remedies that are shown.
        ...remedies.slice(0, 2),
        // Suggest `corral reset` only if nothing differs, because it deletes data and resolves no difference.
        // Suggest `corral start` only if there is no remedy above. Suggest neither with `--dev` or a changed
        // `--from`, `--mount` or `--disk`, because they do not apply those options.
        ...((running ? diffs : remedies).length > 0 ||
        requestsDifferentData(spec, plan) ||
        usesCompose(spec, plan) ||
        compareMountsAndDisks(spec, plan).length > 0 ||
        spec.devCodeDir !== undefined
          ? []
          : running
            ? ([`corral reset -n ${name}  # resets it to its initial state`] as const)
            : ([`corral start ${name}  # starts it unchanged`] as const)),
        suggestRecreate(newSpec),
        `${formatUpCommand({ ...newSpec, name: 'OTHER-NAME', ports: undefined, publish: undefined, subnet: secondSubnet, clusterFile: undefined })}  # boots a second cluster`,
      ],
    },
  );
}
