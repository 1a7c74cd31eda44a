// Builds a cluster spec from the flags of `corral up`.
import {
  presetLayouts,
  requestedFailover,
  requestedSettings,
  constrainNodeCounts,
  presets,
} from '@corral/cluster';
import { findRoleCloudConfig, inferNodeCounts } from '@corral/cluster/internal';
import type { ClusterPlan, ClusterSpec, Role } from '@corral/cluster';
import { readPorts } from '@corral/kit/internal';
import { UsageError } from '../../render/error.js';
import { readChoice, readFailover, readSettings, readStore } from '../../options/options.js';
import { readCloudConfigs } from '../../options/cloud-configs.js';

export type SpecFlags = Pick<ClusterSpec, 'publish' | 'mount' | 'loadImage'> & {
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
  warn: (text: string) => void,
): ClusterSpec {
  const nodesWithRole = (role: Role): ClusterPlan['nodes'] =>
    existing?.nodes.filter((node) => node.role === role) ?? [];
  const configsFromFlags = readCloudConfigs(flags.cloudConfig, warn, existing?.nodes);
  const preset = presets.find((candidate) => candidate === flags.preset);
  if (preset === undefined && flags.preset !== undefined) {
    throw new UsageError(`--preset ${flags.preset}: expected one of: ${presets.join(', ')}`);
  }
  const cloudConfigs = { ...configsFromFlags };
  const keptRoles = (['central', 'worker'] as const).filter((role) => {
    const existingConfig = existing && findRoleCloudConfig(existing, role);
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
  const defaultCounts =
    existing === undefined
      ? presetLayouts[kind]
      : { central: nodesWithRole('central').length, workers: nodesWithRole('worker').length };
  const { central, workers } = constrainNodeCounts(
    kind,
    inferNodeCounts(defaultCounts, configsFromFlags, existing?.nodes),
  );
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
    publish: flags.publish,
    mount: flags.mount,
    loadImage: flags.loadImage,
    ignoreUnknown: flags.ignoreUnknown === true,
  };
}

function readCount(flag: string, text: string): number {
  if (/^\d{1,4}$/.test(text)) return Number(text);
  throw new UsageError(`${flag} ${text}: expected a whole number`);
}
