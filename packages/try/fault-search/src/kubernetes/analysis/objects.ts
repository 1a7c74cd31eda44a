// Takes snapshots of a run's objects, normalized so that they can be compared between runs.
import type { ObjectChange } from '@corral/fault-proxy/kubernetes';
import { generatedSuffixPattern } from '../../runs/request-shapes.js';
import type { TestRun } from '../../runs/test-run.js';
import { memoize } from './memoize.js';
import { observeChanges } from './recorded-changes.js';

/** A run whose object changes are known. Only such a run has snapshots. */
export type RecordedRun = { readonly run: TestRun; readonly changes: readonly ObjectChange[] };

type KubernetesObject = ObjectChange['object'];
/** Replaces the random parts of object names in a text with `*`. */
type NameMask = (text: string) => string;

/** Maps the path of each field to its value as JSON. */
export type Fields = ReadonlyMap<string, string>;

/**
 * The objects that have the same kind and the same name, ignoring random parts. A group has several objects if
 * their names are generated.
 */
export type ObjectGroup = {
  readonly kind: string;
  readonly existing: readonly Fields[];
  readonly created: number;
  readonly deleted: number;
  /** The largest number of objects that existed at the same time. */
  readonly peak: number;
  /** Whether only the names of some objects were recorded, so that the fields in `existing` are incomplete. */
  readonly hasOmittedFields: boolean;
  /** Whether the field at `path` has had this value in any of the objects, up to the time of the snapshot. */
  readonly hasHadValue: (path: string, value: string) => boolean;
};

/** The state of a run's objects at one time. The keys are labels such as `Order tea in shop`. */
export type Snapshot = ReadonlyMap<string, ObjectGroup>;

/** The placeholder for the value of a missing field. */
export const unset = '(not set)';

/** Matches the kinds that are not compared. Their objects only record activity, or belong to the API server. */
const ignoredKindPattern =
  /^(Event|Lease|CustomResourceDefinition|APIService|IPAddress|\w+WebhookConfiguration)$/;
/** Matches the fields that are not compared. They only identify the object, or count or timestamp its writes. */
const ignoredPathPattern =
  /^(apiVersion|kind|metadata\.(name|namespace|uid|resourceVersion|generation|creationTimestamp|managedFields|annotations\.corral\/changed))$|\.observedGeneration$/;
const timestampPattern = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?/g;
const uidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
const wordPattern = /[\p{L}\p{N}]+/gu;
const namePattern = /[\p{L}\p{N}][\p{L}\p{N}-]*/gu;
/** The fields that can identify the entries of a list. Entries are matched by such a field instead of by position. */
const listKeys = ['type', 'name', 'key'];

/**
 * Returns the words that occur in the object names of every baseline run. All other words are assumed to be
 * randomly generated. With only one run, the words that look generated are left out, which often saves a second run.
 */
export function findStableWords(baselines: readonly RecordedRun[]): ReadonlySet<string> {
  const listWords = (name: string): readonly string[] =>
    (baselines.length > 1 ? name : name.replace(generatedSuffixPattern, '')).match(wordPattern) ??
    [];
  const [first = [], ...others] = baselines.map(({ changes }) =>
    selectCompared(changes).flatMap(({ object: { metadata } }) =>
      listWords(metadata.generateName ?? metadata.name),
    ),
  );
  const otherSets = others.map((words) => new Set(words));
  return new Set(first.filter((word) => otherSets.every((words) => words.has(word))));
}

export function takeSnapshot(
  { run, changes: allChanges }: RecordedRun,
  time: number,
  stableWords: ReadonlySet<string>,
): Snapshot {
  // A snapshot at the end of the run includes all changes, because the last ones may be recorded after the run
  // has ended.
  const end = time < run.lengthMs ? time : Infinity;
  const changes = selectCompared(allChanges).filter(({ at }) => at - run.from < end);
  const maskedNames = maskRandomNames(changes, stableWords);
  const mask: NameMask = (text) =>
    text.replace(namePattern, (name) => maskedNames.get(name) ?? name);
  const histories = new Map<string, ObjectChange[]>();
  for (const change of changes) {
    const { name, namespace = 'default' } = change.object.metadata;
    const suffix = namespace === 'default' ? '' : ` in ${mask(namespace)}`;
    const label = `${change.object.kind} ${maskedNames.get(name) ?? name}${suffix}`;
    const history = histories.get(label) ?? [];
    history.push(change);
    histories.set(label, history);
  }
  return new Map([...histories].map(([label, history]) => [label, replayHistory(history, mask)]));
}

/**
 * Returns the times at which any object changed, ignoring updates of timestamps only. If the run's changes were
 * not recorded, returns the times of all applied writes.
 */
export const listChangeTimes = memoize((run: TestRun): readonly number[] => {
  const changes = observeChanges(run);
  if (changes.kind === 'missing') {
    return run.seen.flatMap(({ at, wrote = [] }) => (wrote.length > 0 ? at : []));
  }
  const lastContents = new Map<string, string>();
  return selectCompared(changes.value).flatMap(({ at, type, object, omissionReason }) => {
    const id = [object.kind, object.metadata.namespace, object.metadata.name].join('/');
    const content = type === 'deleted' ? '' : JSON.stringify([...flattenFields(object, String)]);
    const isUnchanged = omissionReason === undefined && lastContents.get(id) === content;
    lastContents.set(id, content);
    return isUnchanged ? [] : at - run.from;
  });
});

function selectCompared(changes: readonly ObjectChange[]): readonly ObjectChange[] {
  return changes.filter(({ object }) => !ignoredKindPattern.test(object.kind));
}

/** Maps each name that varies between runs to a copy with `*` in place of its random parts. */
function maskRandomNames(
  changes: readonly ObjectChange[],
  stableWords: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const maskWords = (name: string): string =>
    name
      .replace(wordPattern, (word) => (stableWords.has(word) ? word : '*'))
      .replace(/\*(-?\*)+/g, '*');
  const maskedNames = new Map<string, string>();
  for (const { object } of changes) {
    const { name, generateName } = object.metadata;
    const masked =
      generateName === undefined
        ? maskWords(name)
        : `${maskWords(generateName)}*`.replace(/\*-?\*$/, '*');
    if (masked !== name) maskedNames.set(name, masked);
  }
  return maskedNames;
}

function replayHistory(history: readonly ObjectChange[], mask: NameMask): ObjectGroup {
  const existing = new Map<string, KubernetesObject>();
  let peak = 0;
  for (const { type, object } of history) {
    const id = `${object.metadata.namespace}/${object.metadata.name}`;
    if (type === 'deleted') existing.delete(id);
    else existing.set(id, object);
    peak = Math.max(peak, existing.size);
  }
  let versions: readonly Fields[] | undefined;
  return {
    kind: history[0]?.object.kind ?? '',
    existing: [...existing.values()].map((object) => flattenFields(object, mask)),
    created: history.filter(({ type }) => type === 'created').length,
    deleted: history.filter(({ type }) => type === 'deleted').length,
    peak,
    hasOmittedFields: history.some(({ omissionReason }) => omissionReason !== undefined),
    hasHadValue(path, value) {
      versions ??= history.map(({ object }) => flattenFields(object, mask));
      return versions.some((fields) => fields.get(path) === value);
    },
  };
}

function flattenFields(object: KubernetesObject, maskNames: NameMask): Fields {
  // Keep a list of values for each path, because masking can turn different map keys into the same path.
  const fields = new Map<string, readonly string[]>();
  const record = (path: string, json: string): void =>
    void fields.set(path, [...(fields.get(path) ?? []), json]);
  const mask: NameMask = (text) =>
    maskNames(text.replace(timestampPattern, '<time>').replace(uidPattern, '<uid>'));
  const serialize = (value: unknown): string =>
    JSON.stringify(typeof value === 'string' ? mask(value) : value);
  const add = (path: string, value: unknown): void => {
    if (value === null || value === '' || ignoredPathPattern.test(path)) return;
    if (typeof value !== 'object') {
      record(path, serialize(value));
    } else if (!Array.isArray(value)) {
      for (const [name, child] of Object.entries(value)) {
        add(path === '' ? name : `${path}.${mask(name)}`, child);
      }
    } else if (value.some((entry) => typeof entry === 'object')) {
      for (const [name, entry] of labelEntries(value, mask)) add(`${path}[${name}]`, entry);
    } else if (value.length > 0) {
      record(path, `[${value.map(serialize).toSorted().join(', ')}]`);
    }
  };
  add('', object);
  return new Map([...fields].map(([path, values]) => [path, values.toSorted().join(' | ')]));
}

/**
 * Gives each list entry a label. The label is the value of the first field in `listKeys` whose values are unique
 * in the list. If there is no such field, it is the entry's index.
 */
function labelEntries(
  list: readonly unknown[],
  mask: NameMask,
): readonly (readonly [string, unknown])[] {
  for (const key of listKeys) {
    const names = list.map((entry) => (entry as Record<string, unknown> | null)?.[key]);
    if (!names.every((name) => typeof name === 'string')) continue;
    const labels = names.map(mask);
    if (new Set(labels).size === labels.length) return labels.map((label, i) => [label, list[i]]);
  }
  return list.map((entry, i) => [String(i), entry]);
}
