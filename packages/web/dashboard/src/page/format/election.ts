// Describes a failover in sentences: which leader was lost, who campaigned, who voted, and how long
// writes waited. Does no I/O.
import type { ClusterEvent, ElectionStep } from '@corral/cluster';
import {
  describeInjection,
  formatList,
  describeAction,
  eventEndTime,
  toSentenceCase,
  formatEventTitle,
} from '@corral/cluster/events';
import { getAffectedNodes, impairsNode } from '@corral/check/faults';
import { formatDuration } from './time.js';

export type Election = Extract<ClusterEvent, { readonly kind: 'election' }>;

/** `events` must contain all known events, sorted by time. */
export function describeElection(election: Election, events: readonly ClusterEvent[]): string {
  const { leader, before: previousLeader, waitedMs, term, steps } = election;
  const cause = findCause(election, events);
  const parts = [
    cause === undefined ? '' : describeCause(cause),
    describeLeaderLoss(election, cause),
    describeCandidates(steps, leader),
    previousLeader === null
      ? `${leader} was elected in term ${term}`
      : steps.length === 0
        ? `${leader} became leader in term ${term}`
        : '',
    waitedMs === null || previousLeader === null
      ? ''
      : `Writes waited for ${formatDuration(waitedMs)}`,
  ];
  return parts
    .filter((part) => part !== '')
    .map((part) => `${toSentenceCase(part)}.`)
    .join(' ');
}

/**
 * Returns the event that probably caused an election: the last one that disrupted the previous
 * leader before the followers lost contact. Undefined if there is none.
 */
export function findCause(
  { before: previousLeader, steps, at: electedAt }: Election,
  events: readonly ClusterEvent[],
): ClusterEvent | undefined {
  if (previousLeader === null) return undefined;
  const noticedAt = steps.find(({ did: action }) => action === 'lost-leader')?.at ?? electedAt;
  for (let i = countEventsUpTo(events, electedAt) - 1; i >= 0; i -= 1) {
    const event = events[i];
    if (event === undefined) return undefined;
    if (event.kind === 'election' && event.at < electedAt) return undefined;
    if (event.at <= noticedAt && disruptsNode(event, previousLeader)) return event;
  }
  return undefined;
}

function disruptsNode(event: ClusterEvent, node: string): boolean {
  switch (event.kind) {
    case 'fault':
      if ('node' in event.spec) return impairsNode(event.spec, node);
      // A `no-leader` fault affects any leader.
      return getAffectedNodes(event.spec).includes(node) || event.spec.kind === 'no-leader';
    case 'order':
      return event.node === node && event.action !== 'start';
    case 'node':
      return event.node === node && event.state !== 'running';
    case 'member':
      return event.node === node && event.change === 'removed';
    default:
      return false;
  }
}

function describeCause(cause: ClusterEvent): string {
  if (cause.kind === 'fault') return describeInjection(cause.spec);
  if (cause.kind === 'order') return describeAction(cause);
  return formatEventTitle(cause);
}

function describeLeaderLoss(
  { before: previousLeader, steps }: Election,
  cause: ClusterEvent | undefined,
): string {
  const losses = steps.filter(
    ({ did: action, node }) => action === 'lost-leader' && node !== previousLeader,
  );
  const [firstLoss] = losses;
  if (firstLoss === undefined || previousLeader === null) return '';
  const names = [...new Set(losses.map(({ node }) => node))].sort();
  // Refer to the old leader as "it" only if the sentence about the cause starts with that leader's
  // name.
  const lostLeader =
    cause !== undefined && describeCause(cause).startsWith(previousLeader) ? 'it' : previousLeader;
  const delayText =
    cause === undefined ? '' : ` after ${formatDuration(measureDelayMs(cause, firstLoss.at))}`;
  return `${formatList(names)} lost contact with ${lostLeader}${delayText}`;
}

/** Like an outage, the delay counts from the end of its cause, unless the cause was still in progress. */
function measureDelayMs(cause: ClusterEvent, noticedAt: number): number {
  const endedAt = eventEndTime(cause);
  return Math.max(0, noticedAt - (endedAt <= noticedAt ? endedAt : cause.at));
}

/** Describes each candidate and its voters, in the order in which the candidates first campaigned. */
function describeCandidates(steps: readonly ElectionStep[], leader: string): string {
  const names = [
    ...new Set(steps.flatMap(({ did: action, node }) => (action === 'stood' ? [node] : []))),
  ];
  const isContested = names.length > 1;
  return names
    .map((name) => {
      const attempts = steps.filter(
        ({ did: action, node }) => action === 'stood' && node === name,
      ).length;
      const timesText = ['', '', ' twice'][attempts] ?? ` ${attempts} times`;
      if (isContested && name !== leader) return `${name} campaigned${timesText} and lost`;
      const votes = steps.filter(
        ({ did: action, node, about: candidate }) =>
          action === 'voted' && candidate === name && node !== name,
      );
      const voters = formatList([...new Set(votes.map(({ node }) => node))].sort());
      if (!isContested)
        return `${name} campaigned${timesText}${voters === '' ? '' : ` and ${voters} voted for it`}`;
      return `${name} campaigned${timesText} and won${voters === '' ? '' : ` with votes from ${voters}`}`;
    })
    .join('; ');
}

/** `events` must be sorted by time. */
function countEventsUpTo(events: readonly ClusterEvent[], time: number): number {
  let [low, high] = [0, events.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((events[middle]?.at ?? 0) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
