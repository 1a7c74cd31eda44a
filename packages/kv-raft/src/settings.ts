// Checks the settings that a cluster passes to its stores, before they start: whether each is valid
// and has an effect. All functions are pure.
import {
  nearestName,
  parseGoBoolean,
  parseGoDuration,
  parseGoInteger,
  parseGoUnsigned,
} from '@corral/kit';
import { flagToEnvVar } from '@corral/server-kit';
import type { Flag } from '@corral/server-kit';
import { readConfig } from './config/config.js';
import { changedFeatures, featureNames } from './config/features.js';
import { etcd, etcd2, etcd2WithV3 } from './config/flags.js';

type SettingCheckResult =
  // The setting is valid and takes effect.
  | { readonly kind: 'counts' }
  /** The value is invalid. `wanted` describes the expected format. */
  | { readonly kind: 'wrong'; readonly wanted: string }
  /** The setting differs for each member, or is a legacy flag that the store checks itself. */
  | { readonly kind: 'own' }
  // The setting has no effect, for the reason in `why`.
  | { readonly kind: 'idle'; readonly why: string }
  | { readonly kind: 'unknown'; readonly nearest: string | undefined };

/** The store implementation. A real etcd does not know Corral's own settings. */
type StoreKind = 'corral' | 'etcd';

/** All flags by their current and former names, including those that have no effect in Corral. */
const flags = new Map(
  [...etcd2WithV3.flags, ...etcd.flags].flatMap((flag) =>
    [flag.name, flag.formerly ?? flag.name].map((name) => [name, flag] as const),
  ),
);
const flagNamesByVariable = new Map([...flags.keys()].map((name) => [flagToEnvVar(name), name]));
const isEtcdFlag = ({ group }: Flag): boolean => !/corral|limits/.test(group);

const legacyFlagNames = new Set([
  ...etcd2WithV3.refused,
  ...etcd2WithV3.ignored,
  ...etcd2WithV3.legacyAddresses.keys(),
  'unsupported-arch',
]);

const perMemberFlagPattern =
  /^(name|version|(data|wal)-dir|config-file|proxy|force-new-cluster|listen-.*|initial-(?!election).*|advertise-.*|discovery.*|.*-file|log-outputs?)$/;

/** Returns the flag name for a flag or its environment variable: `max-txn-ops` for `ETCD_MAX_TXN_OPS`. */
export function resolveSettingName(text: string): string {
  const name = /^ETCD_[A-Z0-9_]+$/.test(text)
    ? text.replace('ETCD_', '').toLowerCase().replaceAll('_', '-')
    : text.replace(/^--?/, '');
  return flagNamesByVariable.get(flagToEnvVar(name)) ?? name;
}

export { flagToEnvVar };

export function checkSetting(name: string, value: string, store: StoreKind): SettingCheckResult {
  // Do not check the flags of older etcd versions here. The store itself reports how it handles them.
  if (legacyFlagNames.has(name)) return { kind: 'own' };
  const flag = flags.get(name);
  if (flag === undefined || name === 'version') {
    const names = [...flags.keys()].filter((flagName) => !perMemberFlagPattern.test(flagName));
    return { kind: 'unknown', nearest: nearestName(name, names) };
  }
  if (perMemberFlagPattern.test(name)) return { kind: 'own' };
  const expectedFormat = value === '' ? undefined : validateValue(flag, value);
  if (expectedFormat !== undefined) return { kind: 'wrong', wanted: expectedFormat };
  if (store === 'etcd') {
    return isEtcdFlag(flag)
      ? { kind: 'counts' }
      : { kind: 'idle', why: 'real etcd does not have this setting' };
  }
  if (name === 'enable-v2' && parseGoBoolean(value) === false) {
    return { kind: 'idle', why: 'the members of a cluster always serve the v2 API' };
  }
  const reason =
    flag.kind === 'features' ? explainIneffectiveFeatures(value) : (flag.idle ?? flag.missing);
  return reason === undefined ? { kind: 'counts' } : { kind: 'idle', why: reason };
}

/** Whether etcd2 reads a setting only with `--enable-v3`. */
export function needsV3(name: string): boolean {
  return flags.has(name) && name !== 'enable-v2' && !etcd2.flags.some((flag) => flag.name === name);
}

/**
 * Explains why the feature gates that `text` changes have no effect in Corral. Returns undefined if
 * it changes none.
 */
function explainIneffectiveFeatures(text: string): string | undefined {
  const reasons = new Set(changedFeatures(text).map(({ noEffectReason = '' }) => noEffectReason));
  return reasons.size === 0 ? undefined : [...reasons].join('; ');
}

/**
 * Returns why a store would refuse to start with this combination of environment variables, or
 * undefined if it would start.
 */
export function findContradiction(variables: ReadonlyMap<string, string>): string | undefined {
  const environment = Object.fromEntries(
    [...variables].filter(([variable, value]) => {
      const name = flagNamesByVariable.get(variable);
      return name !== undefined && checkSetting(name, value, 'corral').kind === 'counts';
    }),
  );
  const result = readConfig([], { ...environment, ETCD_ENABLE_V3: 'true' });
  if (result.kind === 'config') return undefined;
  return result.stderr
    .trim()
    .replace(/^error verifying flags, /, '')
    .replace(/\. See 'etcd --help'\.[^]*$/, '');
}

/** Returns a description of the expected format if `value` is invalid, and otherwise undefined. */
function validateValue({ kind, choices = [] }: Flag, value: string): string | undefined {
  switch (kind) {
    case 'number':
      return parseGoUnsigned(value) === undefined ? 'a non-negative integer' : undefined;
    case 'integer':
      return parseGoInteger(value) === undefined ? 'an integer' : undefined;
    case 'duration':
      return parseGoDuration(value) === undefined ? 'a duration such as 5s or 1h30m' : undefined;
    case 'boolean':
      return parseGoBoolean(value) === undefined ? 'true or false' : undefined;
    case 'choice':
      return choices.includes(value) ? undefined : choices.join(' or ');
    case 'features':
      return validateFeatures(value);
    case 'urls':
    case 'text':
      return undefined;
  }
}

function validateFeatures(text: string): string | undefined {
  try {
    const unsupported = changedFeatures(text).find(
      ({ unsupportedReason }) => unsupportedReason !== undefined,
    );
    return (
      unsupported && `a list without ${unsupported.name}: ${unsupported.unsupportedReason ?? ''}`
    );
  } catch {
    return `NAME=true or NAME=false, where NAME is one of ${featureNames}`;
  }
}
