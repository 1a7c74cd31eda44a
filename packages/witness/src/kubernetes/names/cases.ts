// Chooses the faults to try against a Kubernetes API server, most promising first.
import { haveCommonKeys } from '../../names/key-ranges.js';
import type { Failure, FailureKind } from '../../names/seen.js';
import { Names } from '../../names/vocabulary.js';
import type { Vocabulary } from '../../names/vocabulary.js';
import { overtakenWithin } from '../../names/races.js';
import { isOfTest } from './roles.js';
import type { Roles } from './roles.js';
import { isAside, isOfEnvtest, mayBeTest } from './seen.js';
import type { KubernetesSeen } from './seen.js';
import { isOfInformer } from './times.js';

export type Cases = {
  readonly cases: readonly Failure[];
  /** Faults for the remaining requests of the same classes. */
  readonly similar: readonly Failure[];
  readonly races: readonly Failure[];
  /** The names of requests that may come from the test, because it shares a client with the operator. */
  readonly shared: ReadonlySet<string>;
};

/** A request with the name and count that it has once the test's requests are excluded. */
type Request = KubernetesSeen;

type Kind = {
  readonly kind: FailureKind;
  readonly suits: (request: Request) => boolean;
  /** If true, one fault per request type (read, write and so on) is enough. */
  readonly ofSorts?: boolean;
};

/** Selects faults based on the requests of the baseline runs. */
export function casesOf(
  runs: readonly (readonly KubernetesSeen[])[],
  vocabulary: Vocabulary,
  roles: Roles,
): Cases {
  const names = new Names(vocabulary);
  const numbered = runs.map((run) => ofOperator(run, names, roles));
  const idOf = ({ name, count }: Request): string => `${name}#${count}`;
  const ids = numbered.map((run) => new Set(run.map(idOf)));
  // How often an operator reconciles depends on timing, so only requests that occurred in every run
  // are expected to recur.
  const sure = (numbered.at(-1) ?? []).filter((one) => ids.every((run) => run.has(idOf(one))));
  const all = sure.filter((one) => !isAside(one) && !isSetUp(one, sure));
  const shared = all.filter((one) => isInDoubt(one, sure, roles));
  const cleanUpAt = cleanUpIn(runs.at(-1) ?? [], all, shared);
  // Faults during cleanup come last, because few assertions follow them.
  const isCleanUp = ({ at }: Request): boolean => at >= cleanUpAt;
  const requests = all.filter((one) => !isCleanUp(one));
  const kinds = kindsFor(all, shared.length > 0);
  const classes = kinds.flatMap((kind) => classesOf(kind, requests));
  const late = all.filter((one) => isCleanUp(one) && !shared.includes(one));
  const races = racesIn(requests, runs.at(-1) ?? [], shared);
  return {
    cases: [...classes.flatMap(({ ends }) => ends), ...races.flatMap((some) => some.slice(0, 1))],
    similar: [
      ...classes.flatMap(({ others }) => others),
      ...races.flatMap((some) => some.slice(1)),
      ...kinds.flatMap((kind) => classesOf(kind, late)).flatMap(({ ends }) => ends),
    ],
    races: races.flat(),
    shared: new Set(shared.map(({ name }) => name)),
  };
}

/**
 * Returns when the test's cleanup started. If no phases were recorded, the cleanup is taken to be
 * the final deletes through a shared client.
 */
function cleanUpIn(
  run: readonly KubernetesSeen[],
  requests: readonly Request[],
  shared: readonly Request[],
): number {
  if (run.some(({ phase }) => phase !== undefined)) {
    return run.find(({ phase }) => phase === 'clean-up')?.at ?? Infinity;
  }
  const lastWork = requests.findLast(({ verb, sort }) => verb !== 'delete' && sort !== 'event');
  return shared.find(({ at }) => at > (lastWork?.at ?? Infinity))?.at ?? Infinity;
}

/** Whether the request came through a client that the test uses too, and its sender could not be identified. */
export function isInDoubt(
  request: KubernetesSeen,
  seen: readonly KubernetesSeen[],
  { shared }: Roles,
): boolean {
  const { sender, caller } = request;
  return sender === undefined && shared.includes(caller.name) && !isOfInformer(request, seen);
}

function ofOperator(
  run: readonly KubernetesSeen[],
  names: Names,
  roles: Roles,
): readonly Request[] {
  const counts = new Map<string, number>();
  return run
    .filter((one) => one.isSpared !== true && !isOfTest(roles, one))
    .map((one) => {
      const name = names.nameOf(one.parts);
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return { ...one, name, count };
    });
}

/**
 * Whether envtest sent the request during setup. In the test's process, envtest shares the
 * operator's client, but an operator sends nothing before it fills its cache.
 */
function isSetUp(request: Request, all: readonly Request[]): boolean {
  const fills = ({ verb }: Request): boolean => verb === 'list' || verb === 'watch';
  if (!mayBeTest(request.caller) || request.sender !== undefined || fills(request)) return false;
  const first = all.find(fills);
  return isOfEnvtest(request) || (first !== undefined && request.at < first.at);
}

function kindsFor(requests: readonly Request[], isShared: boolean): readonly Kind[] {
  const watched = new Set(requests.flatMap((one) => (one.sort === 'watch' ? one.resource : [])));
  const isWrite = ({ sort }: Request): boolean => sort === 'write';
  const isTaken = (one: Request): boolean => isWrite(one) && (one.wrote ?? []).length > 0;
  const isEvent = ({ sort }: Request): boolean => sort === 'event';
  const isAnswered = (one: Request): boolean => !isEvent(one);
  return [
    { kind: 'killed-before', suits: (one) => isWrite(one) && one.isKillable === true },
    { kind: 'killed-after', suits: (one) => isTaken(one) && one.isKillable === true },
    { kind: 'answer-lost', suits: isWrite },
    { kind: 'conflict', suits: (one) => isTaken(one) && one.isConditional },
    { kind: 'stale-cache', suits: (one) => isWrite(one) && watched.has(one.resource) },
    { kind: 'refused', suits: isAnswered },
    { kind: 'watch-expired', suits: isEvent },
    { kind: 'watch-ended', suits: isEvent, ofSorts: true },
    { kind: 'throttled', suits: isAnswered, ofSorts: true },
    // With a shared client, a restart would cut off the test too.
    { kind: 'restarted', suits: (one) => isWrite(one) && !isShared, ofSorts: true },
  ];
}

/**
 * Groups faults by class, and picks each class's first and last request. The last one matters
 * because no later reconciliation repairs the damage.
 */
function classesOf(
  { kind, suits, ofSorts = false }: Kind,
  requests: readonly Request[],
): readonly { readonly ends: readonly Failure[]; readonly others: readonly Failure[] }[] {
  const classes = grouped(requests.filter(suits), (one) => (ofSorts ? one.sort : one.class));
  return classes.map((members) => {
    const all = members.map(({ name, count }): Failure => ({ name, count, kind }));
    if (ofSorts) return { ends: all.slice(-1), others: [] };
    return { ends: [...all.slice(0, 1), ...all.slice(1).slice(-1)], others: all.slice(1, -1) };
  });
}

/**
 * Finds writes to an object that another sender writes later, grouped by class. Within a class, the
 * closest races come first.
 */
function racesIn(
  requests: readonly Request[],
  run: readonly KubernetesSeen[],
  shared: readonly Request[],
): readonly (readonly Failure[])[] {
  const races = requests.flatMap((request) => {
    const { name, count, at, keys = [] } = request;
    const isOther = (one: KubernetesSeen): boolean =>
      one.client !== request.client || (shared.includes(request) && one.class !== request.class);
    if (request.sort !== 'write' || !request.isOfOne) return [];
    const rival = run.find(
      // Holding a write until the cleanup would only show that the test does not wait for that write.
      (one) =>
        one.at > at &&
        one.phase !== 'clean-up' &&
        isOther(one) &&
        haveCommonKeys(one.wrote ?? [], keys),
    );
    if (rival === undefined) return [];
    const withinMs = overtakenWithin(rival.at - at);
    return [{ request, failure: { name, count, kind: 'overtaken', withinMs } as const }];
  });
  return grouped(races, ({ request }) => request.class).map((some) =>
    some.map(({ failure }) => failure).toSorted((a, b) => a.withinMs - b.withinMs),
  );
}

function grouped<T>(all: readonly T[], groupOf: (one: T) => string): readonly (readonly T[])[] {
  const groups = new Map<string, T[]>();
  for (const one of all) {
    const group = groups.get(groupOf(one)) ?? [];
    groups.set(groupOf(one), group);
    group.push(one);
  }
  return [...groups.values()];
}
