// The times and numbers of events. Pure.
import type { ClusterEvent } from './news.js';

/** A program may feel an event at any time from its `at` to this one. */
export function doneAt(event: ClusterEvent): number {
  return event.at + (event.tookMs ?? 0);
}

/** The number behind which a reader goes on: not always that of the last event in time. */
export function lastIdOf(events: readonly ClusterEvent[], before = 0): number {
  return events.reduce((last, { id }) => Math.max(last, id), before);
}
