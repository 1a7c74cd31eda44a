// Builds a cluster spec from the flags of `corral up`.
import {
  presetLayouts,
  requestedFailover,
  requestedSettings,
  constrainNodeCounts,
  presets,
  readCloudConfig,
} from '@corral/cluster';
import type { CloudConfigFile, ClusterPlan, ClusterSpec, Role } from '@corral/cluster';
import { UsageError } from '../../render/error.js';
import { readChoice, readFailover, readSettings, readStore } from '../../options/options.js';
import { readPorts } from '../../options/ports.js';
import { rejectUncopiedExample } from '../../options/shipped-examples.js';

export type SpecFlags = {
  readonly central?: string;
  readonly workers?: string;
  readonly cloudConfig: readonly string[];
  readonly preset?: string;
  readonly store?: string;
  readonly enableV3?: boolean;
  readonly failover?: string;
  readonly outsideEtcd?: string;
  readonly set?: readonly string[];
  readonly from?: string;
  readonly port?: readonly string[];
  readonly ignoreUnknown?: boolean;
};

/**
 * Settings that the flags omit come from the existing cluster, if there is one, and from the
 * defaults otherwise.
 */
export function readSpec(
  name: string,
  flags: SpecFlags,
  existing: ClusterPlan | undefined,
): ClusterSpec {
  const nodesWithRole = (role: Role): ClusterPlan['nodes'] =>
    existing?.nodes.filter((node) => node.role === role) ?? [];
  const configsFromFlags = readCloudConfigs(flags.cloudConfig);
  const preset = presets.find((candidate) => candidate === flags.preset);
  if (preset === undefined && flags.preset !== undefined) {
    throw new UsageError(`--preset ${flags.preset}: expected one of: ${presets.join(', ')}`);
  }
  const cloudConfigs = { ...configsFromFlags };
  const keptRoles = (['central', 'worker'] as const).filter((role) => {
    const existingConfig = nodesWithRole(role)[0]?.cloudConfig;
    if (
      configsFromFlags[role] !== undefined ||
      existingConfig === undefined ||
      preset !== undefined
    )
      return false;
    cloudConfigs[role] = existingConfig;
    return true;
  });
  const kind = preset ?? 'plain';
  const { central, workers } =
    existing === undefined
      ? presetLayouts[kind]
      : constrainNodeCounts(kind, {
          central: nodesWithRole('central').length,
          workers: nodesWithRole('worker').length,
        });
  return {
    name,
    central: flags.central === undefined ? central : readCount('--central', flags.central),
    workers: flags.workers === undefined ? workers : readCount('--workers', flags.workers),
    cloudConfigs,
    preset,
    kept: keptRoles,
    store: readStore(flags.store) ?? (existing?.etcd === undefined ? undefined : 'etcd'),
    enableV3: flags.enableV3,
    failover: readFailover(flags.failover) ?? (existing && requestedFailover(existing)),
    outsideEtcd:
      flags.outsideEtcd === undefined
        ? existing?.outsideEtcd
        : readChoice('--outside-etcd', flags.outsideEtcd, ['redirect', 'keep'] as const),
    set: { ...(existing && requestedSettings(existing)), ...readSettings(flags.set) },
    from: flags.from,
    ports: readPorts(flags.port) ?? existing?.ports,
    ignoreUnknown: flags.ignoreUnknown === true,
  };
}

function readCloudConfigs(list: readonly string[]): Partial<Record<Role, CloudConfigFile>> {
  const configs: Partial<Record<Role, CloudConfigFile>> = {};
  for (const option of list) {
    const equalsIndex = option.indexOf('=');
    const role = option.slice(0, Math.max(0, equalsIndex));
    const file = option.slice(equalsIndex + 1);
    if (role !== 'central' && role !== 'worker') {
      throw new UsageError(`--cloud-config ${option}: expected central=FILE or worker=FILE`);
    }
    rejectUncopiedExample(file);
    configs[role] = readCloudConfig(file);
  }
  return configs;
}

function readCount(flag: string, text: string): number {
  if (/^\d{1,4}$/.test(text)) return Number(text);
  throw new UsageError(`${flag} ${text}: expected a whole number`);
}
