// Helpers for the times and IDs of events. Does no I/O.
import type { ClusterEvent } from './events.js';

/** The start or resumption of a node whose fault was healed, in wall time. `until` is absent while it lasts. */
export type NodeHealing = { readonly node: string; readonly at: number; readonly until?: number };

/** An application may notice the event at any time between `event.at` and this time. */
export function eventEndTime(event: ClusterEvent): number {
  return event.at + (event.tookMs ?? 0);
}

/**
 * The order may differ from ID order, because some events are recorded late: a fault once it is
 * active, and an election once a poll finds it.
 */
export function sortByTime(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  return events.toSorted((a, b) => a.at - b.at || a.id - b.id);
}

/** A reader should resume after this ID. It does not always belong to the most recent event. */
export function highestEventId(events: readonly ClusterEvent[], initial = 0): number {
  return events.reduce((highest, { id }) => Math.max(highest, id), initial);
}
