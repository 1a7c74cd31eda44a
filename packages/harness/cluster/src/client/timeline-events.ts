// Converts the daemon's events to those of a workload's timeline. Does no I/O.
import { describeFault } from '@corral/check';
import type { Fault, TimelineEvent } from '@corral/check';
import {
  clientEndpoint,
  getAffectedNodes,
  getPartitionSides,
  takesDown,
} from '@corral/check/faults';
import { eventEndTime } from '../model/events/event-times.js';
import type { NodeHealing } from '../model/events/event-times.js';
import type { ClusterEvent } from '../model/events/events.js';

type EventOf<Kind> = Extract<ClusterEvent, { readonly kind: Kind }>;

/** The end of a fault on `nodes`. `until` is Infinity while the fault is active or being healed. */
type FaultEnd = { readonly nodes: readonly string[]; readonly until: number };

/**
 * Converts `events` to timeline events, whose times are still wall times. `healings` must be sorted, oldest
 * first.
 */
export function toTimelineEvents(
  events: readonly ClusterEvent[],
  healings: readonly NodeHealing[],
  centralNodes: readonly string[],
): readonly TimelineEvent[] {
  // The events are processed newest first, because a restarted cluster reuses fault IDs.
  const endsByFault = new Map<number | null, FaultEnd[]>();
  const nextStartByFault = new Map<number | null, number>();
  const unmatchedHealings = [...healings];
  const timelineEvents = events.toReversed().flatMap((event): readonly TimelineEvent[] => {
    const { at } = event;
    switch (event.kind) {
      case 'fault': {
        const parts = splitFault(
          event,
          endsByFault.get(event.fault) ?? [],
          nextStartByFault.get(event.fault),
        );
        endsByFault.delete(event.fault);
        nextStartByFault.set(event.fault, at);
        return parts.map(({ spec, until }) => {
          const nodes = listHitNodes(spec, centralNodes);
          return {
            at,
            ...(until === Infinity ? {} : { until }),
            kind: 'fault',
            text: describeFault(spec),
            ...(nodes.length === 0 ? {} : { nodes }),
          };
        });
      }
      case 'healed':
        // A link fault lasts until its last link is healed.
        if (event.isPartial === true && 'links' in event.spec) return [];
        endsByFault.getOrInsert(event.fault, []).push(takeFaultEnd(event, unmatchedHealings));
        return [];
      case 'order':
        return [{ at, kind: 'note', text: `${event.action} ${event.node}` }];
      case 'member':
        return [
          {
            at,
            until: eventEndTime(event),
            kind: 'membership',
            text: `${event.node} ${event.change}`,
          },
        ];
      case 'node':
        return [{ at, kind: 'note', text: `${event.node} ${event.state}` }];
      case 'election':
        return [
          { at, kind: 'election', text: `${event.leader} became leader, term ${event.term}` },
        ];
      case 'rollout':
        return [{ at, kind: 'note', text: event.text }];
    }
  });
  return timelineEvents.reverse();
}

/** Splits a fault into one part for each group of nodes that was healed together. Each part has its own end time. */
function splitFault(
  event: EventOf<'fault'>,
  ends: readonly FaultEnd[],
  nextStart = Infinity,
): readonly { readonly spec: Fault; readonly until: number }[] {
  const { spec } = event;
  // End a one-shot fault when its injection finishes, because it takes effect at some point before then.
  if (event.fault === null) return [{ spec, until: eventEndTime(event) }];
  if (!('node' in spec) || ends.length === 0)
    return [{ spec, until: ends.at(-1)?.until ?? Infinity }];
  const unhealed = getAffectedNodes(spec).filter((node) =>
    ends.every(({ nodes }) => !nodes.includes(node)),
  );
  // Add a part for the unhealed nodes, which ends at the next `fault` event with the same fault ID. After a
  // failed partial healing, the daemon records such an event for all nodes that still have the fault.
  return [{ nodes: unhealed, until: nextStart }, ...ends]
    .filter(({ nodes }) => nodes.length > 0)
    .map(({ nodes, until }) => ({ spec: { ...spec, node: nodes.join(',') }, until }));
}

/**
 * Returns when the fault of a `healed` event really ended, which is when its nodes finished starting or
 * resuming. The matching entries are removed from `healings`. No entry matches if another fault or an action
 * replaced the fault.
 */
function takeFaultEnd({ at, spec }: EventOf<'healed'>, healings: NodeHealing[]): FaultEnd {
  const nodes = getAffectedNodes(spec);
  const later = healings.splice(healings.findLastIndex((healing) => healing.at < at) + 1);
  healings.push(...later.filter(({ node }) => !takesDown(spec, node)));
  const endTimes = later
    .filter(({ node }) => takesDown(spec, node))
    .map(({ until = Infinity }) => until);
  return { nodes, until: Math.max(at, ...endTimes) };
}

/**
 * Returns the nodes that the timeline shows as hit by a fault. For a link fault, that is the smaller side of
 * the partition, or the first side if both are equal. A larger first side also counts as hit if it has only
 * workers and the second side has only central nodes. If the links do not form two sides, all their nodes count.
 */
function listHitNodes(spec: Fault, centralNodes: readonly string[]): readonly string[] {
  if (!('links' in spec)) return getAffectedNodes(spec);
  const sides = getPartitionSides(spec.links);
  const hasTwoSides = spec.links.every(({ from, to }) =>
    [sides.left, sides.right].every((side) => side.includes(from) !== side.includes(to)),
  );
  const left = sides.left.filter((name) => name !== clientEndpoint);
  const right = sides.right.filter((name) => name !== clientEndpoint);
  if (!hasTwoSides || left.length === 0 || right.length === 0) return getAffectedNodes(spec);
  const isCentral = (node: string): boolean => centralNodes.includes(node);
  const cutsOffWorkers = !left.some(isCentral) && right.every(isCentral);
  return cutsOffWorkers || left.length <= right.length ? left : right;
}
