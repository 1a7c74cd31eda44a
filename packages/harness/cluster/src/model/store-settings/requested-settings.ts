// Applies `--set` options to a plan, and reads them back. check-settings.ts validates them. Does no I/O.
import { parseGoBoolean, shellQuote } from '@corral/kit';
import { checkSetting, resolveSettingName, flagToEnvVar } from '@corral/kv-raft/settings';
import type { ClusterPlan, ClusterSpec, NodePlan } from '../plan/cluster-plan.js';
import {
  mergeOptions,
  normalizeOptionName,
  selectSettings,
  splitSettingName,
  toVariables,
} from './component-options.js';
import type { Setting } from './component-options.js';
import { defaultsVariable, chooseDefaultsVersion } from './defaults-setting.js';
import { storeVariables } from './store-settings.js';

export type Settings = NonNullable<ClusterSpec['set']>;

/**
 * These settings have their own command-line flags, so they are not reported as `--set` options. All
 * members must agree on them, so they change only while the cluster is stopped.
 */
export const settingsWithOwnFlag = ['enable-v3', 'failover'];

/**
 * Returns the cluster's current `--set` settings, or undefined if there are none.
 * Omits a value that an unfinished rollout has left on only some nodes.
 */
export function requestedSettings(
  plan: Pick<ClusterPlan, 'nodes' | 'etcd' | 'discoveryOptions'>,
): Settings | undefined {
  const { nodes, etcd, discoveryOptions } = plan;
  const members = nodes.filter(({ role }) => role === 'central');
  const [member] = members;
  if (member === undefined) return undefined;
  const memberSettings = listSharedEntries(members.map(({ environment }) => environment))
    .filter(
      ([variable, value]) =>
        variable !== defaultsVariable || value !== chooseDefaultsVersion(member),
    )
    .map(([variable, value]) => [resolveSettingName(variable), value] as const)
    .filter(([name]) => !settingsWithOwnFlag.includes(name))
    // Skip `enable-v2=false` for Corral's etcd. Earlier releases stored that setting but ignored it.
    .filter((setting) => etcd !== undefined || !disablesV2(setting))
    // Skip per-member variables, such as the node's name and how an added member joined.
    .filter(([name, value]) => checkSetting(name, value, 'corral').kind !== 'own');
  const requested = [
    // Leave out any proxy settings. Earlier releases gave them to the members, where they have no effect.
    ...selectSettings(memberSettings, 'store'),
    ...listSharedEntries(nodes.map(({ options = {} }) => options)),
    ...Object.entries(discoveryOptions ?? {}),
  ];
  return requested.length === 0 ? undefined : Object.fromEntries(requested);
}

function listSharedEntries([first = {}, ...others]: readonly Readonly<
  Record<string, string>
>[]): readonly Setting[] {
  return Object.entries(first).filter(([name, value]) =>
    others.every((other) => other[name] === value),
  );
}

export function disablesV2([name, value]: Setting): boolean {
  return name === 'enable-v2' && parseGoBoolean(value) === false;
}

/**
 * Applies `--set` settings to a node's plan, where they override the cloud-config. Every node stores all
 * `options`, including those of programs that it does not run.
 */
export function withSettings(node: NodePlan, set: Settings): NodePlan {
  const settings = toFlagEntries(set);
  const etcdSettings = selectSettings(settings, node.role === 'worker' ? 'proxy' : 'store');
  const options = selectSettings(settings, 'proxy', 'fleet', 'locksmith', 'flannel');
  return {
    ...node,
    environment: { ...node.environment, ...toVariables(etcdSettings) },
    ...(options.length > 0 && { options: mergeOptions(node.options, options) }),
  };
}

export function planDiscoveryOptions(
  { set = {} }: Pick<ClusterSpec, 'set'>,
  { discoveryOptions }: Pick<ClusterPlan, 'discoveryOptions'> = {},
): Pick<ClusterPlan, 'discoveryOptions'> {
  const settings = selectSettings(toFlagEntries(set), 'discovery');
  return settings.length === 0
    ? {}
    : { discoveryOptions: mergeOptions(discoveryOptions, settings) };
}

/**
 * Returns the settings as pairs of flag name and value, converting variable names such as ETCD_MAX_TXN_OPS. If
 * a setting appears in several spellings, the last value wins.
 */
export function toFlagEntries(set: Settings): readonly Setting[] {
  const entries = Object.entries(set).map(([name, value]): Setting => [
    resolveSettingName(normalizeOptionName(name)),
    String(value),
  ]);
  return [...new Map(entries)];
}

/** Returns the node's value for a setting, or an empty string if the node uses the default. */
export function readNodeSetting(node: NodePlan, name: string): string {
  const isStoreSetting = splitSettingName(name).component === 'store';
  return (
    (isStoreSetting ? storeVariables(node)?.get(flagToEnvVar(name)) : node.options?.[name]) ?? ''
  );
}

/** Returns the requested settings whose value differs on at least one node, by flag name. */
export function findChangedSettings(
  set: Settings,
  { nodes, discoveryOptions }: Pick<ClusterPlan, 'nodes' | 'discoveryOptions'>,
): readonly { readonly name: string; readonly before: string; readonly value: string }[] {
  return toFlagEntries(set).flatMap(([name, value]) => {
    const { component } = splitSettingName(name);
    const currentValues =
      component === 'discovery'
        ? [discoveryOptions?.[name] ?? '']
        : nodes
            .filter(({ role }) => component !== 'store' || role === 'central')
            .map((node) => readNodeSetting(node, name));
    const before = currentValues.find((currentValue) => currentValue !== value);
    return before === undefined ? [] : [{ name, before, value }];
  });
}

export function formatSetOptions(set: Settings): readonly string[] {
  return toFlagEntries(set).map(([name, value]) => `--set ${shellQuote(`${name}=${value}`)}`);
}
