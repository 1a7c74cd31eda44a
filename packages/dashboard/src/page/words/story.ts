// Describes a failover in sentences: which leader was lost, who campaigned, who voted, and how long
// writes waited. Pure.
import type { ClusterEvent, ElectionStep } from '@corral/cluster';
import { faultStory, listed, orderStory, sentence, titleOf } from '@corral/cluster/words';
import { nodesOf } from '@corral/trials/faults';
import { duration } from './time.js';

export type Election = Extract<ClusterEvent, { readonly kind: 'election' }>;

/** Describes an election and its cause. `events` must contain all known events, sorted by time. */
export function storyOf(election: Election, events: readonly ClusterEvent[]): string {
  const { leader, before, waitedMs, term, steps } = election;
  const cause = causeOf(election, events);
  const parts = [
    cause === undefined ? '' : causeStory(cause),
    lossStory(election, cause),
    candidates(steps, leader),
    before === null
      ? `${leader} was elected in term ${term}`
      : steps.length === 0
        ? `${leader} became leader in term ${term}`
        : '',
    waitedMs === null || before === null ? '' : `Writes waited for ${duration(waitedMs)}`,
  ];
  return parts
    .filter((part) => part !== '')
    .map((part) => `${sentence(part)}.`)
    .join(' ');
}

/**
 * Returns the last event that took out the previous leader before the followers noticed, or
 * undefined if there is none.
 */
export function causeOf(
  { before, steps, at }: Election,
  events: readonly ClusterEvent[],
): ClusterEvent | undefined {
  if (before === null) return undefined;
  const noticed = steps.find(({ did }) => did === 'lost-leader')?.at ?? at;
  for (let i = countUpTo(events, at) - 1; i >= 0; i -= 1) {
    const event = events[i];
    if (event === undefined) return undefined;
    if (event.kind === 'election' && event.at < at) return undefined;
    if (event.at <= noticed && takes(event, before)) return event;
  }
  return undefined;
}

function takes(event: ClusterEvent, node: string): boolean {
  switch (event.kind) {
    case 'fault':
      // A `no-leader` fault affects any leader.
      return nodesOf(event.spec).includes(node) || event.spec.kind === 'no-leader';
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

function causeStory(cause: ClusterEvent): string {
  if (cause.kind === 'fault') return faultStory(cause.spec);
  if (cause.kind === 'order') return orderStory(cause);
  return titleOf(cause);
}

function lossStory({ before, steps }: Election, cause: ClusterEvent | undefined): string {
  const losses = steps.filter(({ did, node }) => did === 'lost-leader' && node !== before);
  const [first] = losses;
  if (first === undefined || before === null) return '';
  const names = [...new Set(losses.map(({ node }) => node))].sort();
  // Use "it" only if the previous sentence starts with the old leader's name.
  const whom = cause !== undefined && causeStory(cause).startsWith(before) ? 'it' : before;
  const after = cause === undefined ? '' : ` after ${duration(Math.max(0, first.at - cause.at))}`;
  return `${listed(names)} lost contact with ${whom}${after}`;
}

/** Describes each candidate and its voters, in the order in which the candidates first campaigned. */
function candidates(steps: readonly ElectionStep[], leader: string): string {
  const names = [...new Set(steps.flatMap(({ did, node }) => (did === 'stood' ? [node] : [])))];
  const isContested = names.length > 1;
  return names
    .map((name) => {
      const attempts = steps.filter(({ did, node }) => did === 'stood' && node === name).length;
      const often = ['', '', ' twice'][attempts] ?? ` ${attempts} times`;
      if (isContested && name !== leader) return `${name} campaigned${often} and lost`;
      const votes = steps.filter(
        ({ did, node, about }) => did === 'voted' && about === name && node !== name,
      );
      const voters = listed([...new Set(votes.map(({ node }) => node))].sort());
      if (!isContested)
        return `${name} campaigned${often}${voters === '' ? '' : ` and ${voters} voted for it`}`;
      return `${name} campaigned${often} and won${voters === '' ? '' : ` with votes from ${voters}`}`;
    })
    .join('; ');
}

/** Counts the events at or before `time` by binary search. `events` must be sorted by time. */
function countUpTo(events: readonly ClusterEvent[], time: number): number {
  let [low, high] = [0, events.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((events[middle]?.at ?? 0) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
