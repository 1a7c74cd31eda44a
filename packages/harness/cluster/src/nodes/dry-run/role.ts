// Predicts how `corral up` would handle a cloud-config for one role (central or worker) or one
// node. The other nodes use the built-in cloud-config, unless they are given a file too.
import { ClusterError } from '@corral/kit';
import { parseUserData } from '@corral/cloudinit';
import { checkCentralNodes } from '../../model/planner/check-central-nodes.js';
import { validateCloudConfig } from '../../model/plan/cloud-config.js';
import type {
  CloudConfigFile,
  CloudConfigTarget,
  ClusterSpec,
  Role,
  RuntimeKind,
} from '../../model/plan/cluster-plan.js';
import {
  listNodeFiles,
  nodesSharingFile,
  slotIndex,
  slotOf,
  targetRole,
} from '../../model/plan/node-slots.js';
import { makePlan } from '../../model/planner/plan.js';
import { loopbackWarnings } from '../../model/planner/loopback-warnings.js';

export type RoleDryRun = {
  /**
   * The warnings that `up` would print, such as those about member discovery or loopback addresses.
   * Those from validating the cloud-config file itself are not included.
   */
  readonly warnings: readonly string[];
  /** The etcd settings that Corral adds or overrides, such as `discovery`. */
  readonly settings: readonly string[];
  /** The error with which `up` would reject the file. */
  readonly refusal?: ClusterError;
};

/**
 * The number of central nodes in the dry run, which is the default of `corral up`. If the cloud-config for a
 * role sets a hostname, the dry run uses one central node instead.
 */
const defaultCentralCount = 3;
const placeholderInputs = { number: 2, discoveryPort: 1, token: 'forecast-1', createdAt: '' };

export function dryRunRole(
  file: CloudConfigFile,
  target: CloudConfigTarget,
  runtime: RuntimeKind,
  otherFiles: ClusterSpec['cloudConfigs'] = {},
): RoleDryRun {
  const cloudConfigs = { ...otherFiles, [target]: file };
  const countNodes = (role: Role, countMin: number): number => {
    const nodeFiles = listNodeFiles(cloudConfigs, role);
    const indexes = nodeFiles.map(([slot]) => slotIndex(slot));
    // If `file` is for this whole role, make sure that some node uses it: plan at least one more node than
    // there are node-specific files.
    return Math.max(countMin, ...indexes, target === role ? nodeFiles.length + 1 : 0);
  };
  const isSingleMachine = target === targetRole(target) && setsHostname(file);
  const spec = {
    name: 'forecast',
    runtime,
    central: countNodes('central', isSingleMachine ? 1 : defaultCentralCount),
    workers: countNodes('worker', 1),
    ignoreUnknown: false,
    cloudConfigs,
  };
  try {
    return dryRunSpec(spec, target);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { warnings: [], settings: [], refusal: error };
  }
}

function dryRunSpec(spec: ClusterSpec, target: CloudConfigTarget): RoleDryRun {
  const { plan, warnings } = makePlan(spec, placeholderInputs);
  checkCentralNodes(plan);
  const role = targetRole(target);
  const nodes =
    target === role
      ? nodesSharingFile(plan.nodes, role)
      : plan.nodes.filter((node) => slotOf(node) === target);
  const findings = plan.nodes
    .flatMap((node) => validateCloudConfig(node, spec))
    .map(({ text }) => text);
  const planWarnings = warnings.map(({ text }) => text).filter((text) => !findings.includes(text));
  const processWarnings = nodes.flatMap((node) => loopbackWarnings(plan, node));
  const variables = nodes.flatMap(({ store = {} }) => Object.keys(store));
  return {
    warnings: [...new Set([...planWarnings, ...processWarnings])],
    settings: [...new Set(variables)].map((name) =>
      name.replace('ETCD_', '').toLowerCase().replaceAll('_', '-'),
    ),
  };
}

function setsHostname({ text }: CloudConfigFile): boolean {
  const userData = parseUserData(text);
  return userData.kind === 'cloud-config' && userData.config.hostname !== '';
}
