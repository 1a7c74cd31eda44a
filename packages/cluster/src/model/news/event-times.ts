// The times and numbers of events. Pure.
import type { ClusterEvent } from './news.js';

/** A program may feel an event at any time from its `at` to this one. */
export function doneAt(event: ClusterEvent): number {
  return event.at + (event.tookMs ?? 0);
}

/** Events get their numbers when they are known: a fault when it is in force, an election when somebody looks. */
export function inOrderOfTime(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  return events.toSorted((a, b) => a.at - b.at || a.id - b.id);
}

/** The number behind which a reader goes on: not always that of the last event in time. */
export function lastIdOf(events: readonly ClusterEvent[], before = 0): number {
  return events.reduce((last, { id }) => Math.max(last, id), before);
}
