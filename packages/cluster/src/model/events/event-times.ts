// Helpers for the times and IDs of events. Pure.
import type { ClusterEvent } from './events.js';

/**
 * Returns the time at which an event was complete. It may affect an application at any time from
 * `at` until then.
 */
export function eventEndTime(event: ClusterEvent): number {
  return event.at + (event.tookMs ?? 0);
}

/**
 * IDs do not follow time, because they are assigned when an event is recorded: a fault once it is
 * active, and an election once a poll finds it.
 */
export function sortByTime(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  return events.toSorted((a, b) => a.at - b.at || a.id - b.id);
}

/** Returns the ID after which a reader should resume. It is not always the ID of the latest event. */
export function highestEventId(events: readonly ClusterEvent[], initial = 0): number {
  return events.reduce((highest, { id }) => Math.max(highest, id), initial);
}
