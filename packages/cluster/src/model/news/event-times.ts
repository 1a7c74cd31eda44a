// The times and numbers of events. Pure.
import type { ClusterEvent } from './news.js';

/** From its `at` on a program may feel a fault; from this time on it does for sure. */
export function inForceAt(event: ClusterEvent): number {
  return event.at + (event.kind === 'fault' ? (event.tookMs ?? 0) : 0);
}

/** The number behind which a reader goes on: not always that of the last event in time. */
export function lastIdOf(events: readonly ClusterEvent[], before = 0): number {
  return events.reduce((last, { id }) => Math.max(last, id), before);
}
