// Validates and applies the etcd settings that all members share (`--set`), and warns about
// settings in cloud-configs that have no effect. Pure.
import { ClusterError, nearestName, parseGoBoolean } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import {
  findContradiction,
  checkSetting,
  needsV3,
  resolveSettingName,
  flagToEnvVar,
} from '@corral/kv-raft/settings';
import { placeOf } from '../plan/cloud-config.js';
import type {
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  PlanWarning,
  StoreKind,
} from '../plan/cluster-plan.js';
import { defaultsVariable, usualDefaults } from './defaults-setting.js';
import { storeFileVariables, storeSettings, storeVariables } from './store-settings.js';
import { nodeUrls } from './store-urls.js';
import { servesV3 } from './v3-setting.js';

type Settings = NonNullable<ClusterSpec['set']>;

/** These variables have their own command-line flags, so they are not reported as `--set` options. */
const ofOptions = ['ETCD_ENABLE_V3', 'ETCD_FAILOVER'];

/**
 * Returns the `--set` settings that the cluster was created with, or undefined if there are none.
 * Added members get the same settings.
 */
export function askedSet({
  nodes,
  etcd,
}: Pick<ClusterPlan, 'nodes' | 'etcd'>): Settings | undefined {
  const member = nodes.find(({ role }) => role === 'central');
  if (member === undefined) return undefined;
  const asked = Object.entries(member.environment)
    .filter(([variable]) => !ofOptions.includes(variable))
    .filter(([variable, value]) => variable !== defaultsVariable || value !== usualDefaults(member))
    .map(([variable, value]) => [resolveSettingName(variable), value] as const)
    // Earlier releases stored `enable-v2=false`, but ignored it.
    .filter((setting) => etcd !== undefined || !turnsV2Off(setting))
    // Skip per-member variables, such as the node's name and how an added member joined.
    .filter(([name, value]) => checkSetting(name, value, 'corral').kind !== 'own');
  return asked.length === 0 ? undefined : Object.fromEntries(asked);
}

function turnsV2Off([name, value]: Setting): boolean {
  return name === 'enable-v2' && parseGoBoolean(value) === false;
}

/** Adds settings that override the cloud-config. Workers are skipped, because they are not members. */
export function withSet(node: NodePlan, set: Settings): NodePlan {
  if (node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, ...variablesOf(set) } };
}

/** Returns the settings by flag name, whether they were given as flags or as variables. */
export function entriesOf(set: Settings): readonly Setting[] {
  return Object.entries(set).map(([name, value]) => [resolveSettingName(name), String(value)]);
}

/** Returns the requested settings whose value differs on at least one member, by flag name. */
export function changedBy(
  set: Settings,
  { nodes }: Pick<ClusterPlan, 'nodes'>,
): readonly { readonly name: string; readonly before: string; readonly value: string }[] {
  const central = nodes.filter(({ role }) => role === 'central').map(storeVariables);
  return entriesOf(set).flatMap(([name, value]) => {
    const now = central.map((one) => one?.get(flagToEnvVar(name)) ?? '');
    const before = now.find((one) => one !== value);
    return before === undefined ? [] : [{ name, before, value }];
  });
}

/** Formats the settings as options for `corral up`. */
export function setOptions(set: Settings): readonly string[] {
  return entriesOf(set).map(([name, value]) => `--set ${name}=${value}`);
}

/**
 * Throws ClusterError E_CONFIG for invalid names and values. A real etcd reports its own flag
 * names, which `checkSettingNames` checks.
 */
export function checkSet(spec: ClusterSpec, commandWith: CommandWith): void {
  const { set = {}, store = 'corral' } = spec;
  for (const [name, value] of entriesOf(set)) {
    const judged = checkSetting(name, value, store);
    if (judged.kind === 'wrong') throw refusal([name, value], `must be ${judged.wanted}`);
    if (judged.kind === 'own') {
      throw refusal([name, value], 'this setting is different for each member', [
        'set it in a cloud-config',
      ]);
    }
    // The member would read an empty value as 2.3, which is not the default of a new cluster.
    if (flagToEnvVar(name) === defaultsVariable && value === '' && store === 'corral') {
      throw refusal([name, value], 'must be 3.6 or 2.3', [
        'set a version: --set defaults=3.6',
        'omit it when you create a cluster',
      ]);
    }
    // The v3 API is always enabled, unless the cloud-config says otherwise.
    if (name === 'enable-v3' && value !== 'true' && store === 'corral') {
      const why = 'must be true: the v3 API can only be disabled in a cloud-config';
      throw refusal([name, value], why, ['set it in a cloud-config']);
    }
    if (turnsV2Off([name, value]) && store === 'corral') {
      const why =
        'a cluster always serves the v2 API, because the boot, fleet, locksmith and flannel use it';
      throw refusal([name, value], why, [
        'omit it',
        'use a real etcd, which supports it: --store etcd',
        'run a standalone member without v2: etcd --data-dir DIRECTORY',
      ]);
    }
    if (judged.kind === 'unknown' && store === 'corral') {
      throw noSuchSetting(spec, [name, value], { ...judged, whose: 'etcd' }, commandWith);
    }
  }
}

/**
 * Throws ClusterError E_CONFIG for a setting that is not in `flags`. `etcdName` names the etcd with
 * those flags in the message.
 */
export function checkNames(
  spec: ClusterSpec,
  { flags, whose }: { readonly flags: readonly string[]; readonly whose: string },
  commandWith: CommandWith,
): void {
  const wrong = entriesOf(spec.set ?? {}).find(([name]) => !flags.includes(name));
  if (wrong === undefined) return;
  throw noSuchSetting(spec, wrong, { nearest: nearestName(wrong[0], flags), whose }, commandWith);
}

type CommandWith = (set: Settings) => Remedy;
type Setting = readonly [name: string, value: string];

function noSuchSetting(
  { set = {} }: ClusterSpec,
  wrong: Setting,
  { nearest, whose }: { readonly nearest: string | undefined; readonly whose: string },
  commandWith: CommandWith,
): ClusterError {
  const why = `${whose} has no such setting`;
  if (nearest === undefined) return refusal(wrong, why);
  const others = entriesOf(set).filter(([name]) => name !== wrong[0]);
  const meant = commandWith(Object.fromEntries([...others, [nearest, wrong[1]]]));
  return refusal(wrong, `${why}; did you mean ${nearest}?`, [meant]);
}

function refusal([name, value]: Setting, why: string, remedies: readonly Remedy[] = []) {
  return new ClusterError('E_CONFIG', `--set ${name}=${value}: ${why}`, { remedies });
}

/**
 * Returns a warning, with the reason, for each setting that has no effect. Throws ClusterError
 * E_CONFIG for settings with which a member would not start.
 */
export function inspectSettings(
  nodes: readonly NodePlan[],
  spec: Pick<ClusterSpec, 'set' | 'store' | 'from'>,
): readonly PlanWarning[] {
  const { set = {}, store = 'corral' } = spec;
  const members = nodes.filter(({ role }) => role === 'central');
  const warnings = entriesOf(set).flatMap(([name, value]) => {
    const why = whyIdle([name, value], members, spec);
    return why === undefined ? [] : [{ text: `--set ${name}=${value} has no effect: ${why}` }];
  });
  return [...warnings, ...members.flatMap((node) => inspectMember(node, set, store))];
}

/** Explains why a `--set` setting has no effect on the members, or returns undefined if it has one. */
function whyIdle(
  [name, value]: Setting,
  nodes: readonly NodePlan[],
  { store = 'corral', from }: Pick<ClusterSpec, 'store' | 'from'>,
): string | undefined {
  const judged = checkSetting(name, value, store);
  if (judged.kind === 'idle') return judged.why;
  if (name.startsWith('proxy-')) {
    return "--set applies to members, and only proxies read this setting. Set it in the workers' cloud-config";
  }
  if (name === 'bump-revision' && from === undefined)
    return 'it only applies to data imported with --from';
  const urls = nodes.map(nodeUrls).flatMap(({ client, peer }) => [...client, ...peer]);
  if (ofTls.test(name) && !urls.some((url) => url.startsWith('https:'))) {
    return 'no member listens on an https URL. Set the URLs in a cloud-config';
  }
  return store === 'corral' && needsV3(name) && !servesV3({ nodes }) ? withoutV3 : undefined;
}

const ofTls = /^((peer-)?(auto-tls|client-cert-auth)|tls-.*|cipher-suites|self-signed-.*)$/;
const withoutV3 = 'the members read it only when they serve the v3 API';

/**
 * Finding a variable's line scans the entire file, so only this many variables get a line number.
 * It is more than etcd has settings.
 */
const locatedMax = 250;

function inspectMember(node: NodePlan, set: Settings, store: StoreKind): readonly PlanWarning[] {
  const inFiles = storeFileVariables(node);
  const asked = variablesOf(set);
  const own = new Map([...storeSettings(node).variables, ...inFiles]);
  const told = [...own].filter(([variable]) => variable.startsWith('ETCD_'));
  const warnings = told.flatMap(([variable, value], i): readonly PlanWarning[] => {
    const place = i < locatedMax ? placeOf(node, variable) : node.cloudConfig.file;
    const setting = `${place} ${variable}=${value}`;
    if (asked[variable] !== undefined) {
      return inFiles.has(variable) ? [{ text: `${setting} overrides --set` }] : [];
    }
    const judged = checkSetting(resolveSettingName(variable), value, store);
    switch (judged.kind) {
      case 'idle':
        return [{ text: `${setting} has no effect: ${judged.why}` }];
      case 'unknown': {
        if (store === 'etcd') return [];
        const { nearest } = judged;
        const meant = nearest === undefined ? '' : `; did you mean ${flagToEnvVar(nearest)}?`;
        return [{ text: `${setting} has no effect: etcd has no such variable${meant}` }];
      }
      case 'wrong':
        throw new ClusterError('E_CLOUD_CONFIG', `${setting}: must be ${judged.wanted}`);
      case 'own':
        return [];
      case 'counts': {
        const isRead =
          store === 'etcd' || !needsV3(resolveSettingName(variable)) || servesV3({ nodes: [node] });
        return isRead ? [] : [{ text: `${setting} has no effect: ${withoutV3}` }];
      }
    }
  });
  const why = findContradiction(new Map([...(storeVariables(node) ?? []), ...inFiles]));
  if (why === undefined) return warnings;
  throw new ClusterError('E_CONFIG', `the store on ${node.name} would not start: ${why}`);
}

function variablesOf(set: Settings): Readonly<Record<string, string>> {
  return Object.fromEntries(entriesOf(set).map(([name, value]) => [flagToEnvVar(name), value]));
}
