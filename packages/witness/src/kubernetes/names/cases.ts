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

export type FaultSelection = {
  readonly cases: readonly Failure[];
  /** Faults for the remaining requests of the same classes. */
  readonly similar: readonly Failure[];
  readonly races: readonly Failure[];
  /** The names of requests that may come from the test, because it shares a client with the operator. */
  readonly shared: ReadonlySet<string>;
};

/** A request with the name and count that it has once the test's requests are excluded. */
type NumberedRequest = KubernetesSeen;

type FaultRule = {
  readonly kind: FailureKind;
  readonly suits: (request: NumberedRequest) => boolean;
  /** If true, one fault per request type (read, write and so on) is enough. */
  readonly ofSorts?: boolean;
};

/** Selects faults based on the requests of the baseline runs. */
export function casesOf(
  runs: readonly (readonly KubernetesSeen[])[],
  vocabulary: Vocabulary,
  roles: Roles,
): FaultSelection {
  const namer = new Names(vocabulary);
  const numberedRuns = runs.map((run) => numberOperatorRequests(run, namer, roles));
  const idOf = ({ name, count }: NumberedRequest): string => `${name}#${count}`;
  const ids = numberedRuns.map((run) => new Set(run.map(idOf)));
  // How often an operator reconciles depends on timing, so only requests that occurred in every run
  // are expected to recur.
  const stableRequests = (numberedRuns.at(-1) ?? []).filter((request) =>
    ids.every((run) => run.has(idOf(request))),
  );
  const candidates = stableRequests.filter(
    (request) => !isAside(request) && !isEnvtestSetup(request, stableRequests),
  );
  const ambiguous = candidates.filter((request) => isInDoubt(request, stableRequests, roles));
  const cleanupAt = findCleanupStart(runs.at(-1) ?? [], candidates, ambiguous);
  // Faults during cleanup come last, because few assertions follow them.
  const isCleanup = ({ at }: NumberedRequest): boolean => at >= cleanupAt;
  const requests = candidates.filter((request) => !isCleanup(request));
  const rules = createFaultRules(candidates, ambiguous.length > 0);
  const classes = rules.flatMap((rule) => groupFaults(rule, requests));
  const cleanupRequests = candidates.filter(
    (request) => isCleanup(request) && !ambiguous.includes(request),
  );
  const races = findRaces(requests, runs.at(-1) ?? [], ambiguous);
  return {
    cases: [
      ...classes.flatMap(({ ends: boundaries }) => boundaries),
      ...races.flatMap((faults) => faults.slice(0, 1)),
    ],
    similar: [
      ...classes.flatMap(({ others }) => others),
      ...races.flatMap((faults) => faults.slice(1)),
      ...rules
        .flatMap((rule) => groupFaults(rule, cleanupRequests))
        .flatMap(({ ends: boundaries }) => boundaries),
    ],
    races: races.flat(),
    shared: new Set(ambiguous.map(({ name }) => name)),
  };
}

/**
 * Returns when the test's cleanup started. If no phases were recorded, the cleanup is taken to be
 * the final deletes through a shared client.
 */
function findCleanupStart(
  run: readonly KubernetesSeen[],
  requests: readonly NumberedRequest[],
  ambiguous: readonly NumberedRequest[],
): number {
  if (run.some(({ phase }) => phase !== undefined)) {
    return run.find(({ phase }) => phase === 'clean-up')?.at ?? Infinity;
  }
  const lastWork = requests.findLast(({ verb, sort }) => verb !== 'delete' && sort !== 'event');
  return ambiguous.find(({ at }) => at > (lastWork?.at ?? Infinity))?.at ?? Infinity;
}

/** Whether the request came through a client that the test uses too, and its sender could not be identified. */
export function isInDoubt(
  request: KubernetesSeen,
  requests: readonly KubernetesSeen[],
  { shared }: Roles,
): boolean {
  const { sender, caller } = request;
  return sender === undefined && shared.includes(caller.name) && !isOfInformer(request, requests);
}

function numberOperatorRequests(
  run: readonly KubernetesSeen[],
  namer: Names,
  roles: Roles,
): readonly NumberedRequest[] {
  const counts = new Map<string, number>();
  return run
    .filter((request) => request.isSpared !== true && !isOfTest(roles, request))
    .map((request) => {
      const name = namer.nameOf(request.parts);
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return { ...request, name, count };
    });
}

/**
 * Whether envtest sent the request during setup. In the test's process, envtest shares the
 * operator's client, but an operator sends nothing before it fills its cache.
 */
function isEnvtestSetup(request: NumberedRequest, candidates: readonly NumberedRequest[]): boolean {
  const fillsCache = ({ verb }: NumberedRequest): boolean => verb === 'list' || verb === 'watch';
  if (!mayBeTest(request.caller) || request.sender !== undefined || fillsCache(request))
    return false;
  const firstFill = candidates.find(fillsCache);
  return isOfEnvtest(request) || (firstFill !== undefined && request.at < firstFill.at);
}

function createFaultRules(
  requests: readonly NumberedRequest[],
  isShared: boolean,
): readonly FaultRule[] {
  const watched = new Set(
    requests.flatMap((request) => (request.sort === 'watch' ? request.resource : [])),
  );
  const isWrite = ({ sort }: NumberedRequest): boolean => sort === 'write';
  const isAppliedWrite = (request: NumberedRequest): boolean =>
    isWrite(request) && (request.wrote ?? []).length > 0;
  const isEvent = ({ sort }: NumberedRequest): boolean => sort === 'event';
  const hasResponse = (request: NumberedRequest): boolean => !isEvent(request);
  return [
    { kind: 'killed-before', suits: (request) => isWrite(request) && request.isKillable === true },
    {
      kind: 'killed-after',
      suits: (request) => isAppliedWrite(request) && request.isKillable === true,
    },
    { kind: 'answer-lost', suits: isWrite },
    { kind: 'conflict', suits: (request) => isAppliedWrite(request) && request.isConditional },
    { kind: 'stale-cache', suits: (request) => isWrite(request) && watched.has(request.resource) },
    { kind: 'refused', suits: hasResponse },
    { kind: 'watch-expired', suits: isEvent },
    { kind: 'watch-ended', suits: isEvent, ofSorts: true },
    { kind: 'throttled', suits: hasResponse, ofSorts: true },
    // With a shared client, a restart would cut off the test too.
    { kind: 'restarted', suits: (request) => isWrite(request) && !isShared, ofSorts: true },
  ];
}

/**
 * Groups faults by class, and picks each class's first and last request. The last one matters
 * because no later reconciliation repairs the damage.
 */
function groupFaults(
  { kind, suits: appliesTo, ofSorts: groupsByType = false }: FaultRule,
  requests: readonly NumberedRequest[],
): readonly { readonly ends: readonly Failure[]; readonly others: readonly Failure[] }[] {
  const classes = groupBy(requests.filter(appliesTo), (request) =>
    groupsByType ? request.sort : request.class,
  );
  return classes.map((members) => {
    const faults = members.map(({ name, count }): Failure => ({ name, count, kind }));
    if (groupsByType) return { ends: faults.slice(-1), others: [] };
    return {
      ends: [...faults.slice(0, 1), ...faults.slice(1).slice(-1)],
      others: faults.slice(1, -1),
    };
  });
}

/**
 * Finds writes to an object that another sender writes later, grouped by class. Within a class, the
 * closest races come first.
 */
function findRaces(
  requests: readonly NumberedRequest[],
  run: readonly KubernetesSeen[],
  ambiguous: readonly NumberedRequest[],
): readonly (readonly Failure[])[] {
  const races = requests.flatMap((request) => {
    const { name, count, at, keys = [] } = request;
    const isFromOtherSender = (other: KubernetesSeen): boolean =>
      other.client !== request.client ||
      (ambiguous.includes(request) && other.class !== request.class);
    if (request.sort !== 'write' || !request.isOfOne) return [];
    const competitor = run.find(
      // Holding a write until the cleanup would only show that the test does not wait for that write.
      (other) =>
        other.at > at &&
        other.phase !== 'clean-up' &&
        isFromOtherSender(other) &&
        haveCommonKeys(other.wrote ?? [], keys),
    );
    if (competitor === undefined) return [];
    const withinMs = overtakenWithin(competitor.at - at);
    return [{ request, failure: { name, count, kind: 'overtaken', withinMs } as const }];
  });
  return groupBy(races, ({ request }) => request.class).map((group) =>
    group.map(({ failure: fault }) => fault).toSorted((a, b) => a.withinMs - b.withinMs),
  );
}

function groupBy<T>(items: readonly T[], getKey: (item: T) => string): readonly (readonly T[])[] {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(getKey(item)) ?? [];
    groups.set(getKey(item), group);
    group.push(item);
  }
  return [...groups.values()];
}
