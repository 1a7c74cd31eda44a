// Chooses the faults to try against a Kubernetes API server, most promising first.
import { haveCommonKeys } from '../../requests/key-ranges.js';
import type { RequestFault, RequestFaultKind } from '../../requests/types.js';
import { RequestNamer } from '../../requests/vocabulary.js';
import type { KeyVocabulary } from '../../requests/vocabulary.js';
import { computeDelayMs } from '../../requests/race-delay.js';
import { isTestRequest } from './roles.js';
import type { Roles } from './roles.js';
import {
  isBackgroundResource,
  isEnvtestResource,
  isFromDirectCall,
  mayBeTest,
} from './request-record.js';
import type { KubernetesRequestRecord } from './request-record.js';
import { isInformerRequest } from './timeline.js';

type FaultSelection = {
  /** The faults to try first. */
  readonly cases: readonly RequestFault[];
  /**
   * The lower-priority faults. They target requests that resemble the targets of `cases`, and requests during
   * the test's cleanup.
   */
  readonly similar: readonly RequestFault[];
  readonly races: readonly RequestFault[];
  /** The names of requests that may come from the test, because it shares a client with the operator. */
  readonly shared: ReadonlySet<string>;
};

/** An operator request whose `name` and `count` were recomputed without the test's requests. */
type NumberedRequest = KubernetesRequestRecord;

type FaultRule = {
  readonly kind: RequestFaultKind;
  readonly appliesTo: (request: NumberedRequest) => boolean;
  /** If true, one fault per request type (read, write and so on) is enough. */
  readonly groupsByType?: boolean;
};

/**
 * The kinds of fault to try on the requests of a direct `Reconcile` call. `throttled` is left out because
 * client-go retries a throttled request before the reconciler sees an error. The other kinds need watches, or a
 * second client that runs during the call.
 */
const directCallKinds: readonly RequestFaultKind[] = ['answer-lost', 'conflict', 'refused'];

/** Chooses the faults to try on the operator's requests. `runs` holds the requests of the baseline runs. */
export function selectFaults(
  runs: readonly (readonly KubernetesRequestRecord[])[],
  vocabulary: KeyVocabulary,
  roles: Roles,
): FaultSelection {
  const namer = new RequestNamer(vocabulary);
  const numberedRuns = runs.map((run) => numberOperatorRequests(run, namer, roles));
  const getRequestId = ({ name, count }: NumberedRequest): string => `${name}#${count}`;
  const ids = numberedRuns.map((run) => new Set(run.map(getRequestId)));
  // How often an operator reconciles depends on timing, so only requests that occurred in every run
  // are expected to recur.
  const stableRequests = (numberedRuns.at(-1) ?? []).filter((request) =>
    ids.every((run) => run.has(getRequestId(request))),
  );
  const candidates = stableRequests.filter(
    (request) => !isBackgroundResource(request) && !isEnvtestSetup(request, stableRequests),
  );
  const ambiguousRequests = candidates.filter((request) =>
    isSenderAmbiguous(request, stableRequests, roles),
  );
  const cleanupAt = findCleanupStart(runs.at(-1) ?? [], candidates, ambiguousRequests);
  // Faults during cleanup come last, because few assertions follow them.
  const isCleanup = ({ at }: NumberedRequest): boolean => at >= cleanupAt;
  const requests = candidates.filter(
    (request) => !isCleanup(request) && request.isCarriedOver !== true,
  );
  const rules = createFaultRules(candidates, ambiguousRequests.length > 0);
  const classes = rules.flatMap((rule) => groupFaults(rule, requests));
  const cleanupRequests = candidates.filter(
    (request) => isCleanup(request) && !ambiguousRequests.includes(request),
  );
  const races = findRaces(requests, runs.at(-1) ?? [], ambiguousRequests);
  return {
    cases: [
      ...classes.flatMap(({ boundaries }) => boundaries),
      ...races.flatMap((faults) => faults.slice(0, 1)),
    ],
    similar: [
      ...classes.flatMap(({ remaining }) => remaining),
      ...races.flatMap((faults) => faults.slice(1)),
      ...rules
        .flatMap((rule) => groupFaults(rule, cleanupRequests))
        .flatMap(({ boundaries }) => boundaries),
    ],
    races: races.flat(),
    shared: new Set(ambiguousRequests.map(({ name }) => name)),
  };
}

/**
 * Returns the time at which the test's cleanup started, or Infinity if there was none. If no phases were
 * recorded, assumes that the cleanup consists of the final deletes sent through a shared client.
 */
function findCleanupStart(
  run: readonly KubernetesRequestRecord[],
  requests: readonly NumberedRequest[],
  ambiguousRequests: readonly NumberedRequest[],
): number {
  if (run.some(({ phase }) => phase !== undefined)) {
    return run.find(({ phase }) => phase === 'clean-up')?.at ?? Infinity;
  }
  const lastNonDeleteRequest = requests.findLast(
    ({ verb, sort }) => verb !== 'delete' && sort !== 'event',
  );
  return (
    ambiguousRequests.find(({ at }) => at > (lastNonDeleteRequest?.at ?? Infinity))?.at ?? Infinity
  );
}

/** Whether the request came through a client that the test uses too, and its sender could not be identified. */
export function isSenderAmbiguous(
  request: KubernetesRequestRecord,
  requests: readonly KubernetesRequestRecord[],
  { shared }: Roles,
): boolean {
  const { sender, caller } = request;
  return (
    sender === undefined && shared.includes(caller.name) && !isInformerRequest(request, requests)
  );
}

function numberOperatorRequests(
  run: readonly KubernetesRequestRecord[],
  namer: RequestNamer,
  roles: Roles,
): readonly NumberedRequest[] {
  const counts = new Map<string, number>();
  return run
    .filter((request) => request.isSpared !== true && !isTestRequest(roles, request))
    .map((request) => {
      const name = namer.nameOf(request.parts);
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return { ...request, name, count };
    });
}

/**
 * Whether envtest sent the request while setting up, through the client that it shares with the
 * operator. An operator starts by filling its cache, so requests before the first list or watch are
 * attributed to envtest.
 */
function isEnvtestSetup(request: NumberedRequest, candidates: readonly NumberedRequest[]): boolean {
  const fillsCache = ({ verb }: NumberedRequest): boolean => verb === 'list' || verb === 'watch';
  if (!mayBeTest(request.caller) || request.sender !== undefined || fillsCache(request))
    return false;
  const firstListOrWatch = candidates.find(fillsCache);
  return (
    isEnvtestResource(request) ||
    (firstListOrWatch !== undefined && request.at < firstListOrWatch.at)
  );
}

function createFaultRules(
  requests: readonly NumberedRequest[],
  isShared: boolean,
): readonly FaultRule[] {
  const watchedResources = new Set(
    requests.flatMap((request) => (request.sort === 'watch' ? request.resource : [])),
  );
  const isWrite = ({ sort }: NumberedRequest): boolean => sort === 'write';
  const isAppliedWrite = (request: NumberedRequest): boolean =>
    isWrite(request) && (request.wrote ?? []).length > 0;
  const isEvent = ({ sort }: NumberedRequest): boolean => sort === 'event';
  const hasResponse = (request: NumberedRequest): boolean => !isEvent(request);
  return [
    {
      kind: 'killed-before',
      appliesTo: (request) => isWrite(request) && request.isKillable === true,
    },
    {
      kind: 'killed-after',
      appliesTo: (request) => isAppliedWrite(request) && request.isKillable === true,
    },
    { kind: 'answer-lost', appliesTo: isWrite },
    { kind: 'conflict', appliesTo: (request) => isAppliedWrite(request) && request.isConditional },
    {
      kind: 'stale-cache',
      appliesTo: (request) => isWrite(request) && watchedResources.has(request.resource),
    },
    { kind: 'refused', appliesTo: hasResponse },
    { kind: 'watch-expired', appliesTo: isEvent },
    { kind: 'watch-ended', appliesTo: isEvent, groupsByType: true },
    { kind: 'throttled', appliesTo: hasResponse, groupsByType: true },
    // Skip this fault if the test shares the operator's client, because a restart would disconnect
    // the test too.
    {
      kind: 'restarted',
      appliesTo: (request) => isWrite(request) && !isShared,
      groupsByType: true,
    },
  ];
}

/**
 * Creates a fault for each request that the rule applies to, grouped by request class. `boundaries` holds the
 * faults for the first and last request of a class, or only for the last if the rule has `groupsByType`. The
 * last request matters because no later reconciliation can repair the effects of its fault.
 */
function groupFaults(
  { kind, appliesTo, groupsByType = false }: FaultRule,
  requests: readonly NumberedRequest[],
): readonly {
  readonly boundaries: readonly RequestFault[];
  readonly remaining: readonly RequestFault[];
}[] {
  const targets = requests.filter(
    (request) =>
      appliesTo(request) && (!isFromDirectCall(request) || directCallKinds.includes(kind)),
  );
  const classes = Map.groupBy(targets, (request) => (groupsByType ? request.sort : request.class));
  return [...classes.values()].map((members) => {
    const faults = members.map(({ name, count }): RequestFault => ({ name, count, kind }));
    if (groupsByType) return { boundaries: faults.slice(-1), remaining: [] };
    return {
      boundaries: [...faults.slice(0, 1), ...faults.slice(1).slice(-1)],
      remaining: faults.slice(1, -1),
    };
  });
}

/**
 * Returns `overtaken` faults, grouped by class, for writes to an object that another sender writes
 * later. Within a class, the shortest gap between the two writes comes first.
 */
function findRaces(
  requests: readonly NumberedRequest[],
  run: readonly KubernetesRequestRecord[],
  ambiguousRequests: readonly NumberedRequest[],
): readonly (readonly RequestFault[])[] {
  const races = requests.flatMap((request) => {
    const { name, count, at, keys = [] } = request;
    const isFromOtherSender = (other: KubernetesRequestRecord): boolean =>
      other.client !== request.client ||
      (ambiguousRequests.includes(request) && other.class !== request.class);
    if (request.sort !== 'write' || !request.isOfOne || isFromDirectCall(request)) return [];
    const competitor = run.find(
      // Ignore writes during cleanup. Delaying a write until then would only show that the test
      // does not wait for it.
      (other) =>
        other.at > at &&
        other.phase !== 'clean-up' &&
        isFromOtherSender(other) &&
        haveCommonKeys(other.wrote ?? [], keys),
    );
    if (competitor === undefined) return [];
    const withinMs = computeDelayMs(competitor.at - at);
    return [{ request, fault: { name, count, kind: 'overtaken', withinMs } as const }];
  });
  return [...Map.groupBy(races, ({ request }) => request.class).values()].map((group) =>
    group.map(({ fault }) => fault).toSorted((a, b) => a.withinMs - b.withinMs),
  );
}
