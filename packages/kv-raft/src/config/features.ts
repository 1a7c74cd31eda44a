// The gates of `--feature-gates`, and how Corral treats each. (etcd 3.6, server/features,
// pkg/featuregate)
import { nearestName, parseGoBoolean } from '@corral/kit';

export type Feature = {
  readonly name: string;
  /** Whether the feature is enabled by default. */
  readonly isOn: boolean;
  readonly stage: 'Alpha' | 'Beta';
  /** The equivalent flag in etcd 3.5. */
  readonly formerly?: string;
  /** Why the gate has no effect in Corral. `missing` instead says why it is unsupported, as for flags. */
  readonly idle?: string;
  readonly missing?: string;
};

export const checksItself =
  'each member verifies the checksums of its own files. To compare members, run etcdctl ' +
  'endpoint hashkv';
const leasesLast = 'a new leader always knows the remaining TTL of each lease';
const noDatabase =
  'Corral has no bbolt database; it keeps keys in memory and persists them in the log and ' +
  'snapshots';

export const features: readonly Feature[] = [
  {
    name: 'InitialCorruptCheck',
    isOn: false,
    stage: 'Alpha',
    formerly: 'experimental-initial-corrupt-check',
    idle: checksItself,
  },
  {
    name: 'CompactHashCheck',
    isOn: false,
    stage: 'Alpha',
    formerly: 'experimental-compact-hash-check-enabled',
    idle: checksItself,
  },
  {
    name: 'LeaseCheckpoint',
    isOn: false,
    stage: 'Alpha',
    formerly: 'experimental-enable-lease-checkpoint',
    idle: leasesLast,
  },
  {
    name: 'LeaseCheckpointPersist',
    isOn: false,
    stage: 'Alpha',
    formerly: 'experimental-enable-lease-checkpoint-persist',
    idle: leasesLast,
  },
  {
    name: 'StopGRPCServiceOnDefrag',
    isOn: false,
    stage: 'Alpha',
    formerly: 'experimental-stop-grpc-service-on-defrag',
    idle: noDatabase,
  },
  {
    name: 'TxnModeWriteWithSharedBuffer',
    isOn: true,
    stage: 'Beta',
    formerly: 'experimental-txn-mode-write-with-shared-buffer',
    idle: noDatabase,
  },
  {
    name: 'SetMemberLocalAddr',
    isOn: false,
    stage: 'Alpha',
    missing: 'the operating system chooses the source address of peer connections',
  },
];

export const featureNames = features.map(({ name }) => name).join(', ');

/**
 * Parses `A=true,B=false`, expanding AllAlpha and AllBeta to the features of that stage. Throws an
 * Error with etcd's message.
 */
export function readFeatures(text: string): ReadonlyMap<string, boolean> {
  const stages = new Map<string, boolean>();
  const single = new Map<string, boolean>();
  for (const part of text.split(',').filter((one) => one !== '')) {
    const [name = '', ...rest] = part.split('=').map((one) => one.trim());
    if (rest.length === 0) throw new Error(`missing bool value for ${name}`);
    const word = rest.join('=');
    const isOn = parseGoBoolean(word);
    if (isOn === undefined) {
      throw new Error(`invalid value of ${name}=${word}, err: must be true or false`);
    }
    const isStage = name === 'AllAlpha' || name === 'AllBeta';
    if (!isStage && !features.some((one) => one.name === name)) {
      const near = nearestName(
        name,
        features.map((one) => one.name),
      );
      const hint = near === undefined ? '' : `. Did you mean ${near}?`;
      throw new Error(`unrecognized feature gate: ${name}${hint}`);
    }
    (isStage ? stages : single).set(name, isOn);
  }
  const ofStages = features.flatMap(({ name, stage }) => {
    const isOn = stages.get(`All${stage}`);
    return isOn === undefined ? [] : [[name, isOn] as const];
  });
  return new Map([...ofStages, ...single]);
}

/** Returns the names of the enabled features. `flagValue` returns the value of a flag, or '' if it is not set. */
export function enabledFeatures(text: (flag: string) => string): ReadonlySet<string> {
  const asked = readFeatures(text('feature-gates'));
  const isOn = ({ name, formerly, isOn: byItself }: Feature): boolean =>
    asked.get(name) ?? parseGoBoolean(formerly === undefined ? '' : text(formerly)) ?? byItself;
  return new Set(features.filter(isOn).map(({ name }) => name));
}

/** Returns the features that `text` sets to a non-default value. */
export function changedFeatures(text: string): readonly (Feature & { readonly value: boolean })[] {
  const asked = readFeatures(text);
  return features.flatMap((one) => {
    const value = asked.get(one.name) ?? one.isOn;
    return value === one.isOn ? [] : [{ ...one, value }];
  });
}
