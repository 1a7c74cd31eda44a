// Which failures of an API server are worth a run, the best first.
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
  /** Of other requests of the same classes. */
  readonly similar: readonly Failure[];
  readonly races: readonly Failure[];
  /** Names of requests that may be the test's, since it uses the same client. */
  readonly shared: ReadonlySet<string>;
};

/** With the name and count that it has where the test's requests are spared. */
type Request = KubernetesSeen;

type Kind = {
  readonly kind: FailureKind;
  readonly suits: (request: Request) => boolean;
  /** One for all reads and one for all writes are enough. */
  readonly ofSorts?: boolean;
};

/** From runs without a failure. */
export function casesOf(
  runs: readonly (readonly KubernetesSeen[])[],
  vocabulary: Vocabulary,
  roles: Roles,
): Cases {
  const names = new Names(vocabulary);
  const numbered = runs.map((run) => ofOperator(run, names, roles));
  const idOf = ({ name, count }: Request): string => `${name}#${count}`;
  const ids = numbered.map((run) => new Set(run.map(idOf)));
  // An operator reconciles as often as it finds time: only what came in each run comes again.
  const sure = (numbered.at(-1) ?? []).filter((one) => ids.every((run) => run.has(idOf(one))));
  const all = sure.filter((one) => !isAside(one) && !isSetUp(one, sure));
  const shared = all.filter((one) => isInDoubt(one, sure, roles));
  const cleanUpAt = cleanUpIn(runs.at(-1) ?? [], all, shared);
  // Few checks follow a fault in the clean-up.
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

/** When the clean-up began. Where nobody tells the phases, it is the last deletes through a shared client. */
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

/** It came through a client that the test uses, too, and nothing tells who sent it. */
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
 * In the process of the test, envtest has the operator's client, too. An operator asks for nothing before it fills its
 * cache.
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
    // The test would lose its server, too.
    { kind: 'restarted', suits: (one) => isWrite(one) && !isShared, ofSorts: true },
  ];
}

/** Takes the first request of each class, and the last one: after that, no other reconciliation repairs what went wrong. */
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

/** By classes: writes of an object that somebody else writes later. Those whose rival was nearest come first. */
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
      // A write that is held until the clean-up only shows that the test does not wait for it.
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
