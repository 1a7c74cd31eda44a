// Events as people would tell them. A failover tells who was lost, who stood, who voted, and how long writes waited. Pure.
import type { ClusterEvent, ElectionStep } from '@corral/cluster';
import { faultStory, listed, orderStory, sentence, titleOf } from '@corral/cluster/words';
import { nodesOf } from '@corral/trials/faults';
import { duration } from './time.js';

export type Election = Extract<ClusterEvent, { readonly kind: 'election' }>;

/** A failover in sentences. `events` are all that is known, by their time. */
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

/** The last thing that took the former leader from the others; undefined where nothing is known. */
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
      // The latter takes any leader away.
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
  // "It" is what the sentence before tells of.
  const whom = cause !== undefined && causeStory(cause).startsWith(before) ? 'it' : before;
  const after = cause === undefined ? '' : ` after ${duration(Math.max(0, first.at - cause.at))}`;
  return `${listed(names)} lost contact with ${whom}${after}`;
}

/** Each candidate with its voters, by the time of its first attempt. */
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

/** By bisection: events are in the order of time. */
function countUpTo(events: readonly ClusterEvent[], time: number): number {
  let [low, high] = [0, events.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((events[middle]?.at ?? 0) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
