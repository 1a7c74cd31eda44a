// The features of `--feature-gates`, and what becomes of each here. (etcd 3.6, server/features, pkg/featuregate)
import { nearestName, parseGoBoolean } from '@corral/kit';

export type Feature = {
  readonly name: string;
  /** Where nobody says anything. */
  readonly isOn: boolean;
  readonly stage: 'Alpha' | 'Beta';
  /** The flag that etcd 3.5 has for it. */
  readonly formerly?: string;
  /** As with flags. */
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

/** `A=true,B=false`, with what the words for all of a stage bring. Throws an Error with etcd's words. */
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

/** The names of those that are on. `text` gives the value of a flag, '' where nobody has said anything. */
export function enabledFeatures(text: (flag: string) => string): ReadonlySet<string> {
  const asked = readFeatures(text('feature-gates'));
  const isOn = ({ name, formerly, isOn: byItself }: Feature): boolean =>
    asked.get(name) ?? parseGoBoolean(formerly === undefined ? '' : text(formerly)) ?? byItself;
  return new Set(features.filter(isOn).map(({ name }) => name));
}

/** Those that are asked to be otherwise than they are by themselves. */
export function changedFeatures(text: string): readonly (Feature & { readonly value: boolean })[] {
  const asked = readFeatures(text);
  return features.flatMap((one) => {
    const value = asked.get(one.name) ?? one.isOn;
    return value === one.isOn ? [] : [{ ...one, value }];
  });
}
