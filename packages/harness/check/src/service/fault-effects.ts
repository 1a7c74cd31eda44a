// Measures what each round did to the clients of a project, for the table in its report.
import { formatSeconds } from '@corral/kit';
import type { Operation } from '@corral/history-checker';
import type { RoundsRun } from '../engine/runner.js';
import { isInstant } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import type { FaultRow } from '../report/fault-table.js';
import { hasSucceeded } from '../workload/traffic.js';
import type { UnitExit } from './checked-service.js';
import { longOutageName } from './dependency-outages.js';
import { listNodes } from './project.js';
import type { Service, ServiceLayout } from './project.js';
import type { ReadSample } from './read-sampler.js';
import { backlogSuffix } from './single-failures.js';

export type Observations = {
  readonly operations: readonly Operation[];
  readonly samples: readonly ReadSample[];
  readonly exits: readonly UnitExit[];
  /** Set if some nodes reject writes even without a fault, so that only a time without any write is an outage. */
  readonly hasRejectingNodes: boolean;
};

type Place = Pick<ScheduledFault, 'nodes' | 'unit'>;
type Request = {
  readonly from: number;
  readonly to: number;
  readonly hasFailed: boolean;
  /** Where the request went. A success elsewhere does not end an outage here. */
  readonly endpoint?: string;
};
type Outage = {
  readonly from: number;
  readonly lastFailureAt: number;
  readonly to: number;
  readonly hasEnded: boolean;
};

/** The notes for what can end a run in its last round. */
const endings = {
  anomaly: 'FAIL: the data is wrong',
  timeout: 'FAIL: no recovery',
  error: 'the check ended early',
};
/** A shorter delay of a request or of a write's arrival is normal on a busy host. */
const notableMs = 1_000;

export function listFaultRows(
  {
    injected,
    periods,
    hasAnomaly,
    runError,
  }: Pick<RoundsRun, 'injected' | 'periods'> & Partial<Pick<RoundsRun, 'hasAnomaly' | 'runError'>>,
  layout: ServiceLayout,
  observations: Observations,
): readonly FaultRow[] {
  const ending =
    hasAnomaly === true
      ? 'anomaly'
      : runError && (runError.code === 'E_TIMEOUT' ? 'timeout' : 'error');
  return periods.flatMap(({ from, healingAt = Infinity }, i) => {
    const round = injected[i];
    const failure = i === periods.length - 1 ? ending : undefined;
    // The pause that builds up a backlog only prepares the round's other fault.
    const faults = round?.faults.slice(round.name?.endsWith(backlogSuffix) === true ? 1 : 0) ?? [];
    // In a long outage, both ends of each link lose their dependencies.
    const peers =
      round?.name === longOutageName ? faults.flatMap((fault) => fault.peers ?? []) : [];
    const subjects = [...faults, { nodes: peers }].flatMap((fault) => listSubjects(fault, layout));
    if (round === undefined || subjects.length === 0) return [];
    const window = { from, healingAt, to: periods[i + 1]?.from ?? Infinity };
    const names = [...new Set(subjects)];
    const isAll = names.length > 1 && layout.services.every(({ name }) => names.includes(name));
    return {
      round: i + 1,
      service: isAll ? 'all' : names.join(','),
      fault: describeFaults(round, layout),
      ...measure(window, observations, layout, failure),
    };
  });
}

/** Lists the services that the fault hits. It names the node instead if other replicas of the service are spared. */
function listSubjects(fault: Place, { services }: ServiceLayout): readonly string[] {
  return services
    .filter((service) => isHit(service, fault))
    .flatMap(({ name, nodes }) => {
      const hit = nodes.filter((node) => fault.nodes.includes(node));
      if (hit.length === nodes.length) return name;
      return hit.map((node) => (node.startsWith(name) ? node : `${name} on ${node}`));
    });
}

export function isHit({ unit, nodes }: Service, fault: Place): boolean {
  return (fault.unit ?? unit) === unit && nodes.some((node) => fault.nodes.includes(node));
}

function describeFaults({ name, faults, holdMs }: Round, layout: ServiceLayout): string {
  const [first, second] = faults;
  if (name?.endsWith(backlogSuffix) === true)
    return name.replace('kill-unit', 'crash').replace(backlogSuffix, ' with a backlog');
  if (name !== undefined && (second !== undefined || !name.endsWith('-during-writes'))) return name;
  const describe = ({ kind, nodes, peers = [] }: ScheduledFault): string => {
    const isCutOff = listNodes(layout.services).every((node) =>
      [...nodes, ...peers].includes(node),
    );
    const others = isCutOff ? [] : listSubjects({ nodes: peers }, layout);
    return `${kind === 'kill-unit' ? 'crash' : kind}${others.length === 0 ? '' : ` from ${others.join(',')}`}`;
  };
  const kinds = [...new Set(faults.map(describe))];
  const seconds = Math.round((holdMs - (first?.atMs ?? 0)) / 1_000);
  return `${kinds.join(' + ')}${seconds === 0 || faults.every(isInstant) ? '' : ` for ${seconds} s`}`;
}

function measure(
  {
    from,
    healingAt,
    to,
  }: { readonly from: number; readonly healingAt: number; readonly to: number },
  { operations, samples, exits, hasRejectingNodes }: Observations,
  { isProbed }: ServiceLayout,
  failure: keyof typeof endings | undefined,
): Omit<FaultRow, 'round' | 'service' | 'fault'> {
  const isInWindow = ({ returnedAt = Infinity }: { readonly returnedAt?: number | undefined }) =>
    returnedAt >= from && returnedAt < to;
  const requests = operations.filter(isInWindow).map((operation): Request => {
    const { invokedAt, returnedAt = invokedAt, node, key } = operation;
    const hasFailed = !hasSucceeded(operation);
    const endpoint = `${node} ${isProbed === true ? key : ''}`;
    return { from: Math.max(from, invokedAt), to: returnedAt, hasFailed, endpoint };
  });
  const reads = samples.filter(isInWindow);
  const readRequests = reads.map(({ invokedAt, returnedAt, currentAsOf }) => ({
    from: Math.max(from, invokedAt),
    to: returnedAt,
    hasFailed: currentAsOf === undefined,
  }));
  const writeOutages = hasRejectingNodes ? findLongestGap(requests) : findOutages(requests);
  const readOutages = findOutages(readRequests);
  const outages = [...writeOutages, ...readOutages];
  // Reads may be too rare to meet an outage, so they count as spared only if one was seen to work during it.
  const wereReadsSpared =
    readOutages.length === 0 &&
    reads.some(({ invokedAt, returnedAt }) =>
      outages.some((outage) => invokedAt >= outage.from && returnedAt <= outage.lastFailureAt),
    );
  const slowest = [...requests, ...readRequests]
    .filter(({ hasFailed }) => !hasFailed)
    .reduce((max, request) => Math.max(max, request.to - request.from), 0);
  const caughtUp = reads.find(({ currentAsOf = -Infinity }) => currentAsOf >= healingAt);
  const lagMs = reads.reduce(
    (max, { invokedAt, currentAsOf = invokedAt }) => Math.max(max, invokedAt - currentAsOf),
    0,
  );
  const isLate = lagMs >= notableMs || readOutages.length > 0;
  // The verification of a round may have seen the recovery before the next request did.
  const lastSeenAt = failure === undefined ? (reads.at(-1)?.returnedAt ?? healingAt) : Infinity;
  const recoveredAt = Math.max(
    healingAt,
    ...outages.map((outage) => (outage.hasEnded || failure === undefined ? outage.to : Infinity)),
    isLate ? (caughtUp?.returnedAt ?? lastSeenAt) : healingAt,
  );
  const exited = exits.filter(({ at }) => at >= from && at < to).map(({ node }) => node);
  const notes = [
    failure && endings[failure],
    exited.length > 0 && `${[...new Set(exited)].join(', ')} exited`,
    lagMs >= notableMs &&
      caughtUp !== undefined &&
      `writes arrived up to ${formatSeconds(lagMs)} late`,
    outages.length === 0 && slowest >= notableMs && `requests took up to ${formatSeconds(slowest)}`,
  ];
  return {
    failedMs: Math.round(
      outages.length === 0
        ? 0
        : Math.max(...outages.map((outage) => outage.to)) -
            Math.min(...outages.map((outage) => outage.from)),
    ),
    failedRequests:
      outages.length === 0
        ? 'none'
        : wereReadsSpared
          ? 'writes'
          : writeOutages.length === 0
            ? 'reads'
            : 'all',
    recoveryMs:
      Number.isFinite(recoveredAt) && failure !== 'timeout'
        ? Math.round(recoveredAt - healingAt)
        : null,
    note: notes.filter((note) => typeof note === 'string').join('; '),
  };
}

/** Returns for each endpoint the time from its first failed request until one has succeeded after the last. */
function findOutages(allRequests: readonly Request[]): readonly Outage[] {
  return [...Map.groupBy(allRequests, ({ endpoint }) => endpoint).values()].flatMap((requests) => {
    const failures = requests.filter(({ hasFailed }) => hasFailed);
    const last = failures.at(-1);
    if (last === undefined) return [];
    const success = requests[requests.indexOf(last) + 1];
    const from = failures.reduce((min, request) => Math.min(min, request.from), Infinity);
    // The writers may have paused in between.
    const end = success !== undefined && success.from < last.to + notableMs ? success : last;
    return { from, lastFailureAt: last.to, to: end.to, hasEnded: success !== undefined };
  });
}

/** Returns the longest notable time in which requests were sent, and none succeeded, if there is one. */
function findLongestGap(requests: readonly Request[]): readonly Outage[] {
  const gaps: Outage[] = [];
  let from: number | undefined;
  let [succeededAt, lastFailureAt] = [-Infinity, -Infinity];
  for (const request of requests) {
    if (request.hasFailed) {
      from ??= Math.max(succeededAt, request.from);
      lastFailureAt = request.to;
    } else {
      if (from !== undefined) gaps.push({ from, lastFailureAt, to: request.to, hasEnded: true });
      [from, succeededAt] = [undefined, request.to];
    }
  }
  if (from !== undefined) gaps.push({ from, lastFailureAt, to: lastFailureAt, hasEnded: false });
  return gaps
    .sort((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, 1)
    .filter((gap) => gap.to - gap.from >= notableMs);
}
