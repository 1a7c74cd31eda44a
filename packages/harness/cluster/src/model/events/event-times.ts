// Helpers for the times and IDs of events. Does no I/O.
import type { ClusterEvent } from './events.js';

/**
 * The period, in wall-clock time, during which a node starts or resumes after its fault was healed. `until` is
 * absent until the node has finished.
 */
export type NodeHealing = { readonly node: string; readonly at: number; readonly until?: number };

/** Returns when the event ended. An application may notice the event at any time from `event.at` until then. */
export function eventEndTime(event: ClusterEvent): number {
  return event.at + (event.tookMs ?? 0);
}

/**
 * Sorts events by the time at which they happened. This order may differ from ID order, because some events
 * are recorded late: a fault once it is active, and an election once a poll finds it.
 */
export function sortByTime(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  return events.toSorted((a, b) => a.at - b.at || a.id - b.id);
}

/**
 * Returns the highest event ID, after which a reader of the stream should resume. That ID does not always
 * belong to the most recent event.
 */
export function highestEventId(events: readonly ClusterEvent[], initial = 0): number {
  return events.reduce((highest, { id }) => Math.max(highest, id), initial);
}
