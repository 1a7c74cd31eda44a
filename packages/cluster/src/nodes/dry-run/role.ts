// Predicts how `corral up` would handle a cloud-config for one role (central or worker). The other
// role is assumed to use the built-in cloud-config.
import { ClusterError } from '@corral/kit';
import { parseUserData } from '@corral/cloudinit';
import { checkCentralNodes } from '../../model/planner/check-central-nodes.js';
import { validateCloudConfig } from '../../model/plan/cloud-config.js';
import type {
  CloudConfigFile,
  ClusterSpec,
  Role,
  RuntimeKind,
} from '../../model/plan/cluster-plan.js';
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

/** Matches the default of `corral up`. A file that sets a hostname is checked with one central node instead. */
const defaultCentralCount = 3;
const placeholderInputs = { number: 2, discoveryPort: 1, token: 'forecast-1', createdAt: '' };

export function dryRunRole(file: CloudConfigFile, role: Role, runtime: RuntimeKind): RoleDryRun {
  const spec = {
    name: 'forecast',
    runtime,
    central: defaultCentralCount,
    workers: 1,
    ignoreUnknown: false,
    cloudConfigs: { [role]: file },
  };
  try {
    return dryRunSpec(setsHostname(file) ? { ...spec, central: 1 } : spec, role);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { warnings: [], settings: [], refusal: error };
  }
}

function dryRunSpec(spec: ClusterSpec, role: Role): RoleDryRun {
  const { plan, warnings } = makePlan(spec, placeholderInputs);
  checkCentralNodes(plan);
  const nodes = plan.nodes.filter((node) => node.role === role);
  const findings = nodes.flatMap((node) => validateCloudConfig(node, spec)).map(({ text }) => text);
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
