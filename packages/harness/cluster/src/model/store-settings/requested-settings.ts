// Validates and applies the etcd settings that all members share (`--set`), and warns about
// settings in cloud-configs that have no effect. Does no I/O.
import { ClusterError, nearestName, parseGoBoolean } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import {
  findContradiction,
  checkSetting,
  needsV3,
  resolveSettingName,
  flagToEnvVar,
} from '@corral/kv-raft/settings';
import { locateSetting } from '../plan/cloud-config.js';
import type {
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  PlanWarning,
  StoreKind,
} from '../plan/cluster-plan.js';
import { defaultsVariable, chooseDefaultsVersion } from './defaults-setting.js';
import { storeFileVariables, storeSettings, storeVariables } from './store-settings.js';
import { nodeUrls } from './store-urls.js';
import { servesV3 } from './v3-setting.js';

type Settings = NonNullable<ClusterSpec['set']>;

/** These variables have their own command-line flags, so they are not reported as `--set` options. */
const variablesWithOwnFlag = ['ETCD_ENABLE_V3', 'ETCD_FAILOVER'];

/**
 * Returns the cluster's current `--set` settings, or undefined if there are none. Added members get
 * the same settings.
 */
export function requestedSettings({
  nodes,
  etcd,
}: Pick<ClusterPlan, 'nodes' | 'etcd'>): Settings | undefined {
  const member = nodes.find(({ role }) => role === 'central');
  if (member === undefined) return undefined;
  const requested = Object.entries(member.environment)
    .filter(([variable]) => !variablesWithOwnFlag.includes(variable))
    .filter(
      ([variable, value]) =>
        variable !== defaultsVariable || value !== chooseDefaultsVersion(member),
    )
    .map(([variable, value]) => [resolveSettingName(variable), value] as const)
    // Skip `enable-v2=false` for Corral's etcd. Earlier releases stored that setting but ignored it.
    .filter((setting) => etcd !== undefined || !turnsV2Off(setting))
    // Skip per-member variables, such as the node's name and how an added member joined.
    .filter(([name, value]) => checkSetting(name, value, 'corral').kind !== 'own');
  return requested.length === 0 ? undefined : Object.fromEntries(requested);
}

function turnsV2Off([name, value]: Setting): boolean {
  return name === 'enable-v2' && parseGoBoolean(value) === false;
}

/** The settings override the cloud-config. Workers are skipped, because they are not members. */
export function withSettings(node: NodePlan, set: Settings): NodePlan {
  if (node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, ...toVariables(set) } };
}

/** Converts variable names such as ETCD_MAX_TXN_OPS to flag names. */
export function toFlagEntries(set: Settings): readonly Setting[] {
  return Object.entries(set).map(([name, value]) => [resolveSettingName(name), String(value)]);
}

/** Returns the requested settings whose value differs on at least one member, by flag name. */
export function findChangedSettings(
  set: Settings,
  { nodes }: Pick<ClusterPlan, 'nodes'>,
): readonly { readonly name: string; readonly before: string; readonly value: string }[] {
  const central = nodes.filter(({ role }) => role === 'central').map(storeVariables);
  return toFlagEntries(set).flatMap(([name, value]) => {
    const currentValues = central.map((variables) => variables?.get(flagToEnvVar(name)) ?? '');
    const before = currentValues.find((currentValue) => currentValue !== value);
    return before === undefined ? [] : [{ name, before, value }];
  });
}

export function formatSetOptions(set: Settings): readonly string[] {
  return toFlagEntries(set).map(([name, value]) => `--set ${name}=${value}`);
}

/**
 * Throws ClusterError E_CONFIG if a `--set` option has an invalid name or value. For a real etcd,
 * names are checked separately by `checkSettingNames`.
 */
export function checkSettings(spec: ClusterSpec, formatCommand: FormatCommand): void {
  const { set = {}, store = 'corral' } = spec;
  for (const [name, value] of toFlagEntries(set)) {
    const result = checkSetting(name, value, store);
    if (result.kind === 'wrong') throw settingError([name, value], `must be ${result.wanted}`);
    if (result.kind === 'own') {
      throw settingError([name, value], 'this setting is different for each member', [
        'set it in a cloud-config',
      ]);
    }
    // The member would read an empty value as 2.3, which is not the default of a new cluster.
    if (flagToEnvVar(name) === defaultsVariable && value === '' && store === 'corral') {
      throw settingError([name, value], 'must be 3.6 or 2.3', [
        'set a version: --set defaults=3.6',
        'omit it when you create a cluster',
      ]);
    }
    if (name === 'enable-v3' && value !== 'true' && store === 'corral') {
      const reason = 'must be true: the v3 API can only be disabled in a cloud-config';
      throw settingError([name, value], reason, ['set it in a cloud-config']);
    }
    if (turnsV2Off([name, value]) && store === 'corral') {
      const reason =
        'a cluster always serves the v2 API, because the boot, fleet, locksmith and flannel use it';
      throw settingError([name, value], reason, [
        'omit it',
        'use a real etcd, which supports it: --store etcd',
        'run a standalone member without v2: etcd --data-dir DIRECTORY',
      ]);
    }
    if (result.kind === 'unknown' && store === 'corral') {
      throw unknownSettingError(
        spec,
        [name, value],
        { ...result, etcdName: 'etcd' },
        formatCommand,
      );
    }
  }
}

/**
 * Throws ClusterError E_CONFIG if a `--set` name is not among `flags`, the flags that an etcd
 * binary supports. `etcdName` identifies that binary in the message.
 */
export function checkSettingNames(
  spec: ClusterSpec,
  { flags, etcdName }: { readonly flags: readonly string[]; readonly etcdName: string },
  formatCommand: FormatCommand,
): void {
  const invalid = toFlagEntries(spec.set ?? {}).find(([name]) => !flags.includes(name));
  if (invalid === undefined) return;
  throw unknownSettingError(
    spec,
    invalid,
    { nearest: nearestName(invalid[0], flags), etcdName },
    formatCommand,
  );
}

type FormatCommand = (set: Settings) => Remedy;
type Setting = readonly [name: string, value: string];

function unknownSettingError(
  { set = {} }: ClusterSpec,
  invalid: Setting,
  { nearest, etcdName }: { readonly nearest: string | undefined; readonly etcdName: string },
  formatCommand: FormatCommand,
): ClusterError {
  const reason = `${etcdName} has no such setting`;
  if (nearest === undefined) return settingError(invalid, reason);
  const otherSettings = toFlagEntries(set).filter(([name]) => name !== invalid[0]);
  const correctedCommand = formatCommand(
    Object.fromEntries([...otherSettings, [nearest, invalid[1]]]),
  );
  return settingError(invalid, `${reason}; did you mean ${nearest}?`, [correctedCommand]);
}

function settingError([name, value]: Setting, reason: string, remedies: readonly Remedy[] = []) {
  return new ClusterError('E_CONFIG', `--set ${name}=${value}: ${reason}`, { remedies });
}

/**
 * Returns a warning, with the reason, for each setting that has no effect. Throws ClusterError
 * E_CONFIG for settings with which a member would not start.
 */
export function validateSettings(
  nodes: readonly NodePlan[],
  spec: Pick<ClusterSpec, 'set' | 'store' | 'from'>,
): readonly PlanWarning[] {
  const { set = {}, store = 'corral' } = spec;
  const members = nodes.filter(({ role }) => role === 'central');
  const warnings = toFlagEntries(set).flatMap(([name, value]) => {
    const reason = explainNoEffect([name, value], members, spec);
    return reason === undefined
      ? []
      : [{ text: `--set ${name}=${value} has no effect: ${reason}` }];
  });
  return [...warnings, ...members.flatMap((node) => validateMemberSettings(node, set, store))];
}

function explainNoEffect(
  [name, value]: Setting,
  nodes: readonly NodePlan[],
  { store = 'corral', from }: Pick<ClusterSpec, 'store' | 'from'>,
): string | undefined {
  const result = checkSetting(name, value, store);
  if (result.kind === 'idle') return result.why;
  if (name.startsWith('proxy-')) {
    return "--set applies to members, and only proxies read this setting. Set it in the workers' cloud-config";
  }
  if (name === 'bump-revision' && from === undefined)
    return 'it only applies to data imported with --from';
  const urls = nodes.map(nodeUrls).flatMap(({ client, peer }) => [...client, ...peer]);
  if (tlsSettingPattern.test(name) && !urls.some((url) => url.startsWith('https:'))) {
    return 'no member listens on an https URL. Set the URLs in a cloud-config';
  }
  return store === 'corral' && needsV3(name) && !servesV3({ nodes }) ? needsV3Reason : undefined;
}

const tlsSettingPattern =
  /^((peer-)?(auto-tls|client-cert-auth)|tls-.*|cipher-suites|self-signed-.*)$/;
const needsV3Reason = 'the members read it only when they serve the v3 API';

/**
 * How many variables get a line number in warnings. The limit exceeds the number of etcd settings,
 * and is needed because each lookup scans the entire file.
 */
const lineLookupsMax = 250;

function validateMemberSettings(
  node: NodePlan,
  set: Settings,
  store: StoreKind,
): readonly PlanWarning[] {
  const fileVariables = storeFileVariables(node);
  const requested = toVariables(set);
  const memberVariables = new Map([...storeSettings(node).variables, ...fileVariables]);
  const etcdVariables = [...memberVariables].filter(([variable]) => variable.startsWith('ETCD_'));
  const warnings = etcdVariables.flatMap(([variable, value], i): readonly PlanWarning[] => {
    const location = i < lineLookupsMax ? locateSetting(node, variable) : node.cloudConfig.file;
    const setting = `${location} ${variable}=${value}`;
    if (requested[variable] !== undefined) {
      return fileVariables.has(variable) ? [{ text: `${setting} overrides --set` }] : [];
    }
    const result = checkSetting(resolveSettingName(variable), value, store);
    switch (result.kind) {
      case 'idle':
        return [{ text: `${setting} has no effect: ${result.why}` }];
      case 'unknown': {
        if (store === 'etcd') return [];
        const { nearest } = result;
        const suggestion = nearest === undefined ? '' : `; did you mean ${flagToEnvVar(nearest)}?`;
        return [{ text: `${setting} has no effect: etcd has no such variable${suggestion}` }];
      }
      case 'wrong':
        throw new ClusterError('E_CLOUD_CONFIG', `${setting}: must be ${result.wanted}`);
      case 'own':
        return [];
      case 'counts': {
        const isRead =
          store === 'etcd' || !needsV3(resolveSettingName(variable)) || servesV3({ nodes: [node] });
        return isRead ? [] : [{ text: `${setting} has no effect: ${needsV3Reason}` }];
      }
    }
  });
  const reason = findContradiction(new Map([...(storeVariables(node) ?? []), ...fileVariables]));
  if (reason === undefined) return warnings;
  throw new ClusterError('E_CONFIG', `the store on ${node.name} would not start: ${reason}`);
}

function toVariables(set: Settings): Readonly<Record<string, string>> {
  return Object.fromEntries(toFlagEntries(set).map(([name, value]) => [flagToEnvVar(name), value]));
}
