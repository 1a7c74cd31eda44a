// The objects of a run at one moment, in a form that can be compared with those of another run.
import type { ObjectChange } from '@corral/witness/kubernetes';
import type { TestRun } from '../runs/test-run.js';

type KubernetesObject = ObjectChange['object'];
/** By path, as JSON. */
export type Fields = ReadonlyMap<string, string>;

/** The objects of one kind and name. A generated name stands for several. */
export type Family = {
  readonly kind: string;
  readonly alive: readonly Fields[];
  readonly created: number;
  readonly deleted: number;
  /** The most that were there at once. */
  readonly peak: number;
  /** Whether one of them has had this value at any time so far. */
  readonly hasHad: (path: string, value: string) => boolean;
};

/** In place of the value of a field that an object lacks. */
export const unset = '(not set)';

/** They record what happens, or belong to the server. */
const ignoredKinds =
  /^(Event|Lease|CustomResourceDefinition|APIService|IPAddress|\w+WebhookConfiguration)$/;
/** They count or stamp writes, or name the object. */
const bookkeeping =
  /^(apiVersion|kind|metadata\.(name|namespace|uid|resourceVersion|generation|creationTimestamp|managedFields|annotations\.corral\/changed))$|\.observedGeneration$/;
const time = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?/g;
const uid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
const word = /[\p{L}\p{N}]+/gu;
/** Entries of a list that have one of these are compared by it, whatever their order. */
const listKeys = ['type', 'name', 'key'];

/** The words in names of objects that all of these runs have. Others are random. */
export function wordsIn(baselines: readonly TestRun[]): ReadonlySet<string> {
  const [first = [], ...others] = baselines.map((run) =>
    changesIn(run).flatMap(
      ({ object: { metadata } }) => (metadata.generateName ?? metadata.name).match(word) ?? [],
    ),
  );
  const sets = others.map((words) => new Set(words));
  return new Set(first.filter((one) => sets.every((words) => words.has(one))));
}

/** By `Order tea in shop`. */
export function objectsAt(
  run: TestRun,
  at: number,
  words: ReadonlySet<string>,
): ReadonlyMap<string, Family> {
  const changes = changesIn(run).filter((one) => one.at - run.from < at);
  const names = randomNamesIn(changes, words);
  const steady = (text: string): string =>
    text.replace(/[\p{L}\p{N}][\p{L}\p{N}-]*/gu, (one) => names.get(one) ?? one);
  const histories = new Map<string, ObjectChange[]>();
  for (const change of changes) {
    const { name, namespace = 'default' } = change.object.metadata;
    const where = namespace === 'default' ? '' : ` in ${steady(namespace)}`;
    const label = `${change.object.kind} ${names.get(name) ?? name}${where}`;
    const history = histories.get(label) ?? [];
    history.push(change);
    histories.set(label, history);
  }
  return new Map([...histories].map(([label, history]) => [label, familyOf(history, steady)]));
}

function familyOf(history: readonly ObjectChange[], steady: (text: string) => string): Family {
  const alive = new Map<string, KubernetesObject>();
  let peak = 0;
  for (const { type, object } of history) {
    const id = `${object.metadata.namespace}/${object.metadata.name}`;
    if (type === 'deleted') alive.delete(id);
    else alive.set(id, object);
    peak = Math.max(peak, alive.size);
  }
  let versions: readonly Fields[] | undefined;
  return {
    kind: history[0]?.object.kind ?? '',
    alive: [...alive.values()].map((object) => fieldsOf(object, steady)),
    created: history.filter(({ type }) => type === 'created').length,
    deleted: history.filter(({ type }) => type === 'deleted').length,
    peak,
    hasHad(path, value) {
      versions ??= history.map(({ object }) => fieldsOf(object, steady));
      return versions.some((fields) => fields.get(path) === value);
    },
  };
}

const changeTimes = new WeakMap<TestRun, readonly number[]>();

/** When objects changed in more than their time stamps; without their history, when somebody wrote one. */
export function changeTimesIn(run: TestRun): readonly number[] {
  if (run.changes === undefined)
    return run.seen.flatMap(({ at, wrote = [] }) => (wrote.length > 0 ? at : []));
  const known = changeTimes.get(run);
  if (known !== undefined) return known;
  const last = new Map<string, string>();
  const times = changesIn(run).flatMap(({ at, type, object }) => {
    const id = [object.kind, object.metadata.namespace, object.metadata.name].join('/');
    const text = type === 'deleted' ? '' : JSON.stringify([...fieldsOf(object, String)]);
    const isSame = last.get(id) === text;
    last.set(id, text);
    return isSame ? [] : at - run.from;
  });
  changeTimes.set(run, times);
  return times;
}

function changesIn({ changes = [] }: TestRun): readonly ObjectChange[] {
  return changes.filter(({ object }) => !ignoredKinds.test(object.kind));
}

/** Each name that differs from run to run, with stars for its random parts. */
function randomNamesIn(
  changes: readonly ObjectChange[],
  words: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const starred = (name: string): string =>
    name.replace(word, (one) => (words.has(one) ? one : '*')).replace(/\*(-?\*)+/g, '*');
  const names = new Map<string, string>();
  for (const {
    metadata: { name, generateName },
  } of changes.map(({ object }) => object)) {
    const steady =
      generateName === undefined
        ? starred(name)
        : `${starred(generateName)}*`.replace(/\*-?\*$/, '*');
    if (steady !== name) names.set(name, steady);
  }
  return names;
}

function fieldsOf(object: KubernetesObject, steady: (text: string) => string): Fields {
  const fields = new Map<string, string>();
  const textOf = (value: unknown): string =>
    JSON.stringify(
      typeof value === 'string'
        ? steady(value.replace(time, '<time>').replace(uid, '<uid>'))
        : value,
    );
  const add = (path: string, value: unknown): void => {
    if (value === null || value === '' || bookkeeping.test(path)) return;
    if (typeof value !== 'object') fields.set(path, textOf(value));
    else if (!Array.isArray(value)) {
      for (const [name, part] of Object.entries(value))
        add(path === '' ? name : `${path}.${steady(name)}`, part);
    } else if (value.every((one) => typeof one !== 'object')) {
      if (value.length > 0) fields.set(path, `[${value.map(textOf).toSorted().join(', ')}]`);
    } else for (const [name, part] of entriesOf(value, steady)) add(`${path}[${name}]`, part);
  };
  add('', object);
  return fields;
}

function entriesOf(
  list: readonly unknown[],
  steady: (text: string) => string,
): readonly (readonly [string, unknown])[] {
  for (const key of listKeys) {
    const names = list.map((one) => (one as Record<string, unknown> | null)?.[key]);
    if (!names.every((name) => typeof name === 'string')) continue;
    if (new Set(names.map(steady)).size < names.length) continue;
    return list.map((one, i) => [steady(names[i] as string), one]);
  }
  return list.map((one, i) => [String(i), one]);
}
