// Measures what each round did to the clients of a project, for the table in its report.
import { formatSeconds } from '@corral/kit';
import type { Operation } from '@corral/history-checker';
import type { RoundsRun } from '../engine/runner.js';
import { isInstant } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import type { FaultRow } from '../report/fault-table.js';
import type { Service, ServiceLayout } from './project.js';
import type { ReadSample } from './read-sampler.js';
import { backlogSuffix } from './single-failures.js';
import type { UnitExit } from './unexpected-exits.js';

export type Observations = {
  readonly operations: readonly Operation[];
  readonly samples: readonly ReadSample[];
  readonly exits: readonly UnitExit[];
  /** Set if some nodes reject writes even without a fault, so that only a time without any write is an outage. */
  readonly hasRejectingNodes: boolean;
  /** What ended the run in its last round, such as "did not recover". */
  readonly failure: string | undefined;
};

type Place = Pick<ScheduledFault, 'nodes' | 'unit'>;
type Request = { readonly from: number; readonly to: number; readonly hasFailed: boolean };
type Outage = { readonly from: number; readonly to: number; readonly hasEnded: boolean };

export const noRecovery = 'FAIL: no recovery';
/** A shorter delay of a request or of a write's arrival is normal on a busy host. */
const notableMs = 1_000;

export function listFaultRows(
  { injected, periods }: Pick<RoundsRun, 'injected' | 'periods'>,
  layout: ServiceLayout,
  observations: Observations,
): readonly FaultRow[] {
  return periods.flatMap(({ from, healingAt = Infinity }, i) => {
    const round = injected[i];
    const failure = i === periods.length - 1 ? observations.failure : undefined;
    // The pause that builds up a backlog only prepares the round's other fault.
    const faults = round?.faults.slice(round.name?.endsWith(backlogSuffix) === true ? 1 : 0) ?? [];
    const subjects = faults.flatMap((fault) => listSubjects(fault, layout));
    if (round === undefined || subjects.length === 0) return [];
    const window = { from, healingAt, to: periods[i + 1]?.from ?? Infinity };
    const names = [...new Set(subjects)];
    const isAll = names.length > 1 && layout.services.every(({ name }) => names.includes(name));
    return {
      round: i + 1,
      service: isAll ? 'all' : names.join(','),
      fault: describeFaults(round, layout),
      ...measure(window, observations, failure),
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
  const describe = ({ kind, peers = [] }: ScheduledFault): string => {
    const others = listSubjects({ nodes: peers }, layout);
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
  failure: string | undefined,
): Omit<FaultRow, 'round' | 'service' | 'fault'> {
  const isInWindow = ({ returnedAt = Infinity }: { readonly returnedAt?: number | undefined }) =>
    returnedAt >= from && returnedAt < to;
  const requests = operations.filter(isInWindow).map((operation): Request => {
    const { invokedAt, returnedAt = invokedAt, outcome } = operation;
    const hasFailed = outcome.kind === 'unknown' || outcome.kind === 'not-taken';
    return { from: Math.max(from, invokedAt), to: returnedAt, hasFailed };
  });
  const reads = samples.filter(isInWindow);
  const readRequests = reads.map(({ invokedAt, returnedAt, currentAsOf }) => ({
    from: Math.max(from, invokedAt),
    to: returnedAt,
    hasFailed: currentAsOf === undefined,
  }));
  const [writeOutage, readOutage] = [
    hasRejectingNodes ? findLongestGap(requests) : findOutage(requests),
    findOutage(readRequests),
  ];
  const outages = [writeOutage, readOutage].filter((outage) => outage !== undefined);
  const slowest = [...requests, ...readRequests]
    .filter(({ hasFailed }) => !hasFailed)
    .reduce((max, request) => Math.max(max, request.to - request.from), 0);
  const caughtUp = reads.find(({ currentAsOf = -Infinity }) => currentAsOf >= healingAt);
  const lagMs = reads.reduce(
    (max, { invokedAt, currentAsOf = invokedAt }) => Math.max(max, invokedAt - currentAsOf),
    0,
  );
  const isLate = lagMs >= notableMs || readOutage !== undefined;
  // The verification of a round may have seen the recovery before the next request did.
  const lastSeenAt = failure === undefined ? (reads.at(-1)?.returnedAt ?? healingAt) : Infinity;
  const recoveredAt = Math.max(
    healingAt,
    ...outages.map((outage) => (outage.hasEnded || failure === undefined ? outage.to : Infinity)),
    isLate ? (caughtUp?.returnedAt ?? lastSeenAt) : healingAt,
  );
  const exited = exits.filter(({ at }) => at >= from && at < to).map(({ node }) => node);
  const notes = [
    failure,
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
        : outages.length === 2 || samples.length === 0
          ? 'all'
          : writeOutage
            ? 'writes'
            : 'reads',
    recoveryMs:
      Number.isFinite(recoveredAt) && failure !== noRecovery
        ? Math.round(recoveredAt - healingAt)
        : null,
    note: notes.filter((note) => typeof note === 'string').join('; '),
  };
}

/** Returns the time from the first failed request until one has succeeded after the last. */
function findOutage(requests: readonly Request[]): Outage | undefined {
  const failures = requests.filter(({ hasFailed }) => hasFailed);
  const last = failures.at(-1);
  if (last === undefined) return undefined;
  const success = requests.slice(requests.indexOf(last) + 1)[0];
  const from = failures.reduce((min, request) => Math.min(min, request.from), Infinity);
  // The writers may have paused in between.
  const end = success !== undefined && success.from < last.to + notableMs ? success : last;
  return { from, to: end.to, hasEnded: success !== undefined };
}

/** Returns the longest notable time in which requests were sent, and none succeeded. */
function findLongestGap(requests: readonly Request[]): Outage | undefined {
  const gaps: Outage[] = [];
  let from: number | undefined;
  let succeededAt = -Infinity;
  for (const request of requests) {
    if (request.hasFailed) from ??= Math.max(succeededAt, request.from);
    else {
      if (from !== undefined) gaps.push({ from, to: request.to, hasEnded: true });
      [from, succeededAt] = [undefined, request.to];
    }
  }
  if (from !== undefined) gaps.push({ from, to: requests.at(-1)?.to ?? from, hasEnded: false });
  const [longest] = gaps.sort((a, b) => b.to - b.from - (a.to - a.from));
  return longest && longest.to - longest.from >= notableMs ? longest : undefined;
}
