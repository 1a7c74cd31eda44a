// Builds a cluster spec from the flags of `corral up`.
import {
  architectures,
  askedFailover,
  askedSet,
  fittingNumbers,
  presets,
  readCloudConfig,
} from '@corral/cluster';
import type { CloudConfigFile, ClusterPlan, ClusterSpec, Role } from '@corral/cluster';
import { UsageError } from '../../render/error.js';
import { failoverNamed, readSettings, storeOf } from '../../options/options.js';
import { readPorts } from '../../options/ports.js';
import { offerExample } from '../../options/shipped-examples.js';

export type SpecFlags = {
  readonly central?: string;
  readonly workers?: string;
  readonly cloudConfig: readonly string[];
  readonly preset?: string;
  readonly store?: string;
  readonly enableV3?: boolean;
  readonly failover?: string;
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
  there: ClusterPlan | undefined,
): ClusterSpec {
  const nodes = (role: Role): ClusterPlan['nodes'] =>
    there?.nodes.filter((node) => node.role === role) ?? [];
  const given = readCloudConfigs(flags.cloudConfig);
  const preset = presets.find((one) => one === flags.preset);
  if (preset === undefined && flags.preset !== undefined) {
    throw new UsageError(`--preset ${flags.preset}: expected one of: ${presets.join(', ')}`);
  }
  const cloudConfigs = { ...given };
  const kept = (['central', 'worker'] as const).filter((role) => {
    const own = nodes(role)[0]?.cloudConfig;
    if (given[role] !== undefined || own === undefined || preset !== undefined) return false;
    cloudConfigs[role] = own;
    return true;
  });
  const kind = preset ?? 'plain';
  const { central, workers } =
    there === undefined
      ? architectures[kind]
      : fittingNumbers(kind, {
          central: nodes('central').length,
          workers: nodes('worker').length,
        });
  return {
    name,
    central: flags.central === undefined ? central : count('--central', flags.central),
    workers: flags.workers === undefined ? workers : count('--workers', flags.workers),
    cloudConfigs,
    preset,
    kept,
    store: storeOf(flags.store) ?? (there?.etcd === undefined ? undefined : 'etcd'),
    enableV3: flags.enableV3,
    failover: failoverNamed(flags.failover) ?? (there && askedFailover(there)),
    set: { ...(there && askedSet(there)), ...readSettings(flags.set) },
    from: flags.from,
    ports: readPorts(flags.port) ?? there?.ports,
    ignoreUnknown: flags.ignoreUnknown === true,
  };
}

function readCloudConfigs(list: readonly string[]): Partial<Record<Role, CloudConfigFile>> {
  const found: Partial<Record<Role, CloudConfigFile>> = {};
  for (const one of list) {
    const equals = one.indexOf('=');
    const role = one.slice(0, Math.max(0, equals));
    const file = one.slice(equals + 1);
    if (role !== 'central' && role !== 'worker') {
      throw new UsageError(`--cloud-config ${one}: expected central=FILE or worker=FILE`);
    }
    offerExample(file);
    found[role] = readCloudConfig(file);
  }
  return found;
}

function count(flag: string, text: string): number {
  if (/^\d{1,4}$/.test(text)) return Number(text);
  throw new UsageError(`${flag} ${text}: expected a whole number`);
}
