// How the objects of a run with a fault differ from those of its baseline runs. What differs among those is masked.
import type { TestRun } from '../runs/test-run.js';
import type { Difference } from '../runs/examiner.js';
import { isMinor, longerHistoriesIn } from './minor.js';
import { objectsAt, unset, wordsIn } from './objects.js';
import type { Family, Fields } from './objects.js';
import { checkTimeOf, sameTimeIn, stepsOf } from './timeline.js';

export type ObjectDifference = Difference & {
  /** Time would not undo it: an object was created or deleted once too often. */
  readonly isSurplus: boolean;
};

const none: Omit<Family, 'kind'> = {
  alive: [],
  created: 0,
  deleted: 0,
  peak: 0,
  hasHad: () => false,
};

export const duplicateSaid = 'The operator created more objects than it does without the fault.';

export function isDuplicate({ isSurplus, isMinor }: ObjectDifference): boolean {
  return isSurplus && !isMinor;
}

/** The same kind of harm to the same object, whatever the values. */
export function isIn(found: readonly Difference[], { key, object }: Difference): boolean {
  return found.some((one) => one.key === key && one.object === object);
}

/** Undefined where the objects of the runs are not known. */
export function differencesOf(
  run: TestRun,
  all: readonly TestRun[],
): readonly ObjectDifference[] | undefined {
  const known = all.filter(({ changes }) => changes !== undefined);
  const usual = known.filter(({ pause }) => pause === undefined);
  if (run.changes === undefined || usual.length === 0) return undefined;
  const words = wordsIn(usual);
  // These have got further than the others. That masks no field, but a state that they have reached is no harm.
  const paused = known.filter(
    (one) => one.pause?.afterWrites === stepsOf(run) && stepsOf(one) >= stepsOf(run),
  );
  const others = paused.map((one) => compare(run, [one], words));
  return compare(run, usual, words).filter((one) => others.every((found) => isIn(found, one)));
}

function compare(
  run: TestRun,
  baselines: readonly TestRun[],
  words: ReadonlySet<string>,
): readonly ObjectDifference[] {
  const actual = objectsAt(run, checkTimeOf(run), words);
  // Some steps of a test are optional: it has made them all if a baseline run has made no more.
  const isAtEnd =
    baselines.some((one) => stepsOf(one) === stepsOf(run)) &&
    checkTimeOf(run) < run.lengthMs &&
    run.result?.failure?.phase === undefined;
  const timeIn = (one: TestRun): number => (isAtEnd ? checkTimeOf(one) : sameTimeIn(one, run));
  const usual = baselines.map((one) => objectsAt(one, timeIn(one), words));
  // A test that failed midway may have left the operator time for what the baseline did later.
  const whole = baselines.map((one) =>
    objectsAt(one, Math.max(timeIn(one), checkTimeOf(one)), words),
  );
  const kinds = new Map(
    [actual, ...usual].flatMap((objects) =>
      [...objects].map(([object, { kind }]) => [object, kind] as const),
    ),
  );
  return [...kinds].flatMap(([object, kind]) => {
    const familyIn = (objects: typeof actual): Omit<Family, 'kind'> => objects.get(object) ?? none;
    const found = [
      ...surplusOf(familyIn(actual), whole.map(familyIn)),
      ...stateOf(familyIn(actual), usual.map(familyIn), kind),
    ];
    return found.map((one) => ({ ...one, object, key: `${kind} ${one.key}` }));
  });
}

type Found = Omit<ObjectDifference, 'object'>;
type Objects = Omit<Family, 'kind'>;

function surplusOf(actual: Objects, usual: readonly Objects[]): readonly Found[] {
  const [created, deleted, peak] = (['created', 'deleted', 'peak'] as const).map((count) =>
    agreed(usual.map((one) => one[count])),
  );
  // An object that no baseline has may just be later work.
  if (created === undefined || created === 0) return [];
  const surplus = (
    what: 'created' | 'deleted',
    expected: number,
    isMinor: boolean,
  ): readonly Found[] => [
    {
      key: `${what} too often`,
      what,
      expected: timesOf(expected),
      actual: timesOf(actual[what]),
      isMinor,
      isSurplus: true,
      isLagging: false,
    },
  ];
  // Deleting an object and creating it again is one way to recover. Two at once are not.
  if (actual.created > created)
    return surplus('created', created, peak === undefined || actual.peak <= peak);
  return deleted !== undefined && actual.deleted > deleted ? surplus('deleted', deleted, true) : [];
}

function stateOf(actual: Objects, usual: readonly Objects[], kind: string): readonly Found[] {
  const count = agreed(usual.map(({ alive }) => alive.length));
  if (count === undefined) return [];
  if (actual.alive.length !== count) {
    const key = actual.alive.length > count ? 'left over' : 'missing';
    const [expected, found] = [String(count), String(actual.alive.length)];
    const isLagging = usual.some(({ peak }) => actual.alive.length <= peak);
    return [
      {
        key,
        what: 'objects',
        expected,
        actual: found,
        isMinor: false,
        isSurplus: false,
        isLagging,
      },
    ];
  }
  if (count === 0 && actual.created > 0 && usual.every(({ created }) => created === 0)) {
    const created = {
      what: 'created and deleted again',
      expected: timesOf(0),
      actual: timesOf(actual.created),
    };
    return [
      { key: 'created too often', ...created, isMinor: true, isSurplus: true, isLagging: false },
    ];
  }
  const pathsIn = ({ alive }: Objects): readonly string[] =>
    alive.flatMap((fields) => [...fields.keys()]);
  const usualPaths = usual.flatMap(pathsIn);
  const paths = new Set([...pathsIn(actual), ...usualPaths]);
  const isInLongerHistory = longerHistoriesIn(pathsIn(actual), usualPaths);
  return [...paths].toSorted().flatMap((path) => {
    const expected = agreed(usual.map(({ alive }) => valuesOf(path, alive)));
    const found = valuesOf(path, actual.alive);
    if (expected === undefined || expected === found) return [];
    const isSecret = kind === 'Secret' && /^(data\.|metadata\.annotations\.kubectl)/.test(path);
    const shown = (value: string, other = ''): string =>
      isSecret && value !== unset ? `(${other}secret)` : value;
    const values = { expected: shown(expected), actual: shown(found, 'another ') };
    return {
      key: path,
      what: path,
      ...values,
      isMinor: isInLongerHistory(path) || isMinor(path, expected, found),
      isSurplus: false,
      isLagging: actual.alive.every((fields) => {
        const value = fields.get(path);
        return value === undefined || usual.some(({ hasHad }) => hasHad(path, value));
      }),
    };
  });
}

function valuesOf(path: string, objects: readonly Fields[]): string {
  const values = objects.map((fields) => fields.get(path) ?? unset).toSorted();
  return new Set(values).size === 1 ? (values[0] as string) : values.join(' | ');
}

function agreed<T>(values: readonly T[]): T | undefined {
  return new Set(values).size === 1 ? values[0] : undefined;
}

function timesOf(count: number): string {
  return ['never', 'once', 'twice'][count] ?? `${count} times`;
}
