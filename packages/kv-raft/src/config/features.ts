// The gates of `--feature-gates`, and how Corral treats each. (etcd 3.6, server/features,
// pkg/featuregate)
import { nearestName, parseGoBoolean } from '@corral/kit';

type Feature = {
  readonly name: string;
  readonly isOnByDefault: boolean;
  readonly stage: 'Alpha' | 'Beta';
  /** The equivalent flag in etcd 3.5. */
  readonly legacyFlag?: string;
  /** Set if the gate has no effect in Corral, and says why. */
  readonly noEffectReason?: string;
  /** Set if Corral does not support the gate, and says why. */
  readonly unsupportedReason?: string;
};

export const corruptCheckReason =
  'each member verifies the checksums of its own files. To compare members, run etcdctl ' +
  'endpoint hashkv';
const leaseCheckpointReason = 'a new leader always knows the remaining TTL of each lease';
const noDatabaseReason =
  'Corral has no bbolt database; it keeps keys in memory and persists them in the log and ' +
  'snapshots';

export const features: readonly Feature[] = [
  {
    name: 'InitialCorruptCheck',
    isOnByDefault: false,
    stage: 'Alpha',
    legacyFlag: 'experimental-initial-corrupt-check',
    noEffectReason: corruptCheckReason,
  },
  {
    name: 'CompactHashCheck',
    isOnByDefault: false,
    stage: 'Alpha',
    legacyFlag: 'experimental-compact-hash-check-enabled',
    noEffectReason: corruptCheckReason,
  },
  {
    name: 'LeaseCheckpoint',
    isOnByDefault: false,
    stage: 'Alpha',
    legacyFlag: 'experimental-enable-lease-checkpoint',
    noEffectReason: leaseCheckpointReason,
  },
  {
    name: 'LeaseCheckpointPersist',
    isOnByDefault: false,
    stage: 'Alpha',
    legacyFlag: 'experimental-enable-lease-checkpoint-persist',
    noEffectReason: leaseCheckpointReason,
  },
  {
    name: 'StopGRPCServiceOnDefrag',
    isOnByDefault: false,
    stage: 'Alpha',
    legacyFlag: 'experimental-stop-grpc-service-on-defrag',
    noEffectReason: noDatabaseReason,
  },
  {
    name: 'TxnModeWriteWithSharedBuffer',
    isOnByDefault: true,
    stage: 'Beta',
    legacyFlag: 'experimental-txn-mode-write-with-shared-buffer',
    noEffectReason: noDatabaseReason,
  },
  {
    name: 'SetMemberLocalAddr',
    isOnByDefault: false,
    stage: 'Alpha',
    unsupportedReason: 'the operating system chooses the source address of peer connections',
  },
];

export const featureNames = features.map(({ name }) => name).join(', ');

/**
 * Parses a `--feature-gates` value such as `A=true,B=false`. AllAlpha and AllBeta expand to all
 * features of that stage. Throws an Error with etcd's message if the value is invalid.
 */
export function parseFeatureGates(text: string): ReadonlyMap<string, boolean> {
  const stageGates = new Map<string, boolean>();
  const featureGates = new Map<string, boolean>();
  for (const assignment of text.split(',').filter((item) => item !== '')) {
    const [name = '', ...rest] = assignment.split('=').map((field) => field.trim());
    if (rest.length === 0) throw new Error(`missing bool value for ${name}`);
    const value = rest.join('=');
    const isOn = parseGoBoolean(value);
    if (isOn === undefined) {
      throw new Error(`invalid value of ${name}=${value}, err: must be true or false`);
    }
    const isStage = name === 'AllAlpha' || name === 'AllBeta';
    if (!isStage && !features.some((feature) => feature.name === name)) {
      const suggestion = nearestName(
        name,
        features.map((feature) => feature.name),
      );
      const hint = suggestion === undefined ? '' : `. Did you mean ${suggestion}?`;
      throw new Error(`unrecognized feature gate: ${name}${hint}`);
    }
    (isStage ? stageGates : featureGates).set(name, isOn);
  }
  const gatesFromStages = features.flatMap(({ name, stage }) => {
    const isOn = stageGates.get(`All${stage}`);
    return isOn === undefined ? [] : [[name, isOn] as const];
  });
  return new Map([...gatesFromStages, ...featureGates]);
}

/** Returns the names of the enabled features. `flagValue` returns the value of a flag, or '' if it is not set. */
export function enabledFeatures(flagValue: (flag: string) => string): ReadonlySet<string> {
  const requestedGates = parseFeatureGates(flagValue('feature-gates'));
  const isOn = ({ name, legacyFlag, isOnByDefault }: Feature): boolean =>
    requestedGates.get(name) ??
    parseGoBoolean(legacyFlag === undefined ? '' : flagValue(legacyFlag)) ??
    isOnByDefault;
  return new Set(features.filter(isOn).map(({ name }) => name));
}

/** Returns the features that `text` sets to a non-default value. */
export function changedFeatures(text: string): readonly (Feature & { readonly value: boolean })[] {
  const requestedGates = parseFeatureGates(text);
  return features.flatMap((feature) => {
    const value = requestedGates.get(feature.name) ?? feature.isOnByDefault;
    return value === feature.isOnByDefault ? [] : [{ ...feature, value }];
  });
}
