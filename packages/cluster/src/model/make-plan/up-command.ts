// The command line that asks for a cluster, for errors that advise to boot it in another way.
import { shellQuote } from '@corral/kit';
import { architectures, builtInName, presets } from '../plan/presets.js';
import type { Preset } from '../plan/presets.js';
import { hasUnknownKeys } from '../plan/cloud-config.js';
import { askedSet, setOptions } from '../store-settings/asked-settings.js';
import { askedFailover } from '../store-settings/failover-setting.js';
import type { CloudConfigFile, ClusterPlan, ClusterSpec, Role } from '../plan/cluster-plan.js';

const roles = ['central', 'worker'] as const;

/** Undefined for a file of the user's. */
function presetOfFile(role: Role, file: CloudConfigFile | undefined): Preset | undefined {
  return file === undefined
    ? 'plain'
    : presets.find((preset) => file.file === builtInName(role, preset));
}

/** Also where it is known by its files alone. */
export function presetOf({ preset, cloudConfigs }: ClusterSpec): Preset {
  const all = roles.map((role) => presetOfFile(role, cloudConfigs[role]));
  return preset ?? all.find((one) => one !== undefined && one !== 'plain') ?? 'plain';
}

/** `corral up` with all that `spec` says, and `more` options. */
export function upCommand(spec: ClusterSpec, more = ''): `corral up ${string}` {
  const { name, runtime, store, failover, central, workers, ignoreUnknown } = spec;
  const files = roles.flatMap((role) => {
    const given = spec.cloudConfigs[role];
    if (given === undefined || presetOfFile(role, given) !== undefined) return [];
    const isKept = spec.kept?.includes(role) === true;
    return [`--cloud-config ${shellQuote(`${role}=${placeOf(given, isKept)}`)}`];
  });
  const preset = presetOf(spec);
  const usual = architectures[preset];
  const words = [
    shellQuote(name),
    ...(more === '' ? [] : [more]),
    ...(preset === 'plain' ? [] : [`--preset ${preset}`]),
    ...(store === 'etcd' ? ['--store etcd'] : []),
    ...(failover === undefined ? [] : [`--failover ${failover}`]),
    ...setOptions(spec.set ?? {}),
    ...(spec.from === undefined ? [] : [`--from ${shellQuote(spec.from)}`]),
    ...portOptions(spec.ports),
    ...(runtime === undefined ? [] : [`--runtime ${runtime}`]),
    ...(central === usual.central ? [] : [`--central ${central}`]),
    ...(workers === usual.workers ? [] : [`--workers ${workers}`]),
    ...files,
    ...(ignoreUnknown ? ['--ignore-unknown'] : []),
  ];
  return `corral up ${words.join(' ')}`;
}

export function portOptions(ports: readonly number[] = []): readonly string[] {
  return ports.map((port) => `--port ${port}`);
}

/** The specification of a cluster like one that is there. */
export function specOf(plan: ClusterPlan): ClusterSpec {
  const { name, runtime, nodes, etcd, data, ports } = plan;
  const of = (role: Role): ClusterPlan['nodes'] => nodes.filter((node) => node.role === role);
  const cloudConfigs = Object.fromEntries(
    roles.flatMap((role) =>
      of(role)
        .slice(0, 1)
        .map((node) => [role, node.cloudConfig]),
    ),
  );
  const failover = askedFailover({ nodes });
  return {
    name,
    runtime,
    central: of('central').length,
    workers: of('worker').length,
    cloudConfigs,
    kept: roles,
    ...(etcd === undefined ? {} : { store: 'etcd' as const }),
    ...(failover === undefined ? {} : { failover }),
    ...(data === undefined ? {} : { from: data.path }),
    ...(ports === undefined ? {} : { ports }),
    set: askedSet(plan),
    ignoreUnknown: nodes.some(hasUnknownKeys),
  };
}

/** The cluster may have been made in another folder. What came by a pipe has to be given again. */
function placeOf({ file, path }: CloudConfigFile, isKept: boolean): string {
  if (path === undefined) return 'FILE';
  return isKept ? path : file;
}
