// Finds out when the outage began that an election has ended. Does no I/O.
import { blockedLinks, takesDown } from '@corral/check/faults';
import type { Fault } from '@corral/check/faults';
import { eventEndTime } from '../../model/events/event-times.js';
import type { ClusterEvent } from '../../model/events/events.js';
import type { Election } from './elections.js';

type Succession = Pick<Election, 'before' | 'steps' | 'at'>;
type FaultEvent = Extract<ClusterEvent, { readonly kind: 'fault' }>;
/** What a fault does to the previous leader: the members that it loses, or all of them if it is down itself. */
type Impact = { readonly at: number; readonly lostMembers: readonly string[] };

/** A leader that is lost this soon after a healing, as when a pause has outlasted its quorum, has not recovered. */
const recoveryMs = 250;

/**
 * Returns the time at which writes stopped before an election: when the faults disabled the previous
 * leader, or else when that leader lost its majority. Returns undefined if neither is known.
 */
export function findOutageStart(
  election: Succession,
  events: readonly ClusterEvent[],
  central: readonly string[],
): number | undefined {
  const { before: leader, at } = election;
  const noticedAt = findMajorityLoss(election, central);
  if (leader === null) return noticedAt;
  const lastWinAt = events.findLast((event) => event.kind === 'election' && event.at < at)?.at ?? 0;
  const period = { from: lastWinAt, to: noticedAt ?? at };
  const reachable = new Set(central);
  for (const impact of listImpacts(events, leader, central, period)) {
    for (const name of impact.lostMembers) reachable.delete(name);
    if (impact.at > lastWinAt && reachable.size <= central.length / 2) return impact.at;
  }
  return noticedAt;
}

/**
 * A leader that has stepped down never leads that term again. Its followers may notice that much later, because
 * a healed link delivers its old heartbeats.
 */
function findMajorityLoss(
  { before: leader, steps }: Succession,
  central: readonly string[],
): number | undefined {
  const losses = steps.filter(({ did }) => did === 'lost-leader');
  const majority = losses.slice(0, Math.ceil(central.length / 2));
  const decisiveLoss = majority.find(({ node }) => node === leader) ?? majority.at(-1);
  return (decisiveLoss ?? steps.find(({ did }) => did !== 'won'))?.at;
}

/**
 * Lists the faults that still had an effect at the end of `period`, in which `leader` led. It uses each event's
 * completion time, because a leader that is being stopped keeps serving until it hands over.
 */
function listImpacts(
  events: readonly ClusterEvent[],
  leader: string,
  central: readonly string[],
  period: { readonly from: number; readonly to: number },
): readonly Impact[] {
  const healings = events
    .filter((event) => event.kind === 'healed')
    .filter((event) => eventEndTime(event) <= period.to - recoveryMs);
  const separates = (spec: Fault, node: string): boolean =>
    takesDown(spec, node) ||
    blockedLinks(spec).some(
      ({ from, to }) => (from === leader && to === node) || (from === node && to === leader),
    );
  const isHealed = ({ fault }: FaultEvent, node: string): boolean =>
    healings.some(
      (event) => event.fault === fault && (event.isPartial !== true || separates(event.spec, node)),
    );
  return events
    .filter((event) => event.kind === 'fault')
    .map((event): Impact => {
      const { spec } = event;
      const at = eventEndTime(event);
      // No healing undoes a restart, because the member comes back as a follower.
      const restartsLeader = spec.kind !== 'pause' && at > period.from;
      if (takesDown(spec, leader) && (restartsLeader || !isHealed(event, leader)))
        return { at, lostMembers: central };
      const isLost = (name: string): boolean => spec.kind === 'no-leader' || separates(spec, name);
      return { at, lostMembers: central.filter((name) => isLost(name) && !isHealed(event, name)) };
    })
    .filter(({ at }) => at <= period.to)
    .sort((a, b) => a.at - b.at);
}
