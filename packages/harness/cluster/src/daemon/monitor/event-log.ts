// Retains a cluster's recent events, so that a watcher can catch up after a disconnect.
import { sortByTime } from '../../model/events/event-times.js';
import type {
  ClusterEvent,
  ClusterUpdate,
  ClusterEventData,
  EventHistory,
} from '../../model/events/events.js';

const eventsMax = 10_000;

export class EventLog {
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  #events: ClusterEvent[] = [];
  #nextId: number;

  /**
   * `firstId` must exceed every ID from earlier logs of the same cluster. Pass the current time in
   * milliseconds.
   */
  constructor(firstId: number) {
    this.#nextId = firstId;
  }

  get all(): readonly ClusterEvent[] {
    return this.#events;
  }

  add(at: number, data: ClusterEventData, tookMs?: number): ClusterEvent {
    const durationField = tookMs === undefined ? {} : { tookMs };
    const event = { ...data, id: this.#nextId, at, ...durationField };
    this.#nextId += 1;
    this.#events.push(event);
    // Trim only occasionally, because it copies all retained events.
    if (this.#events.length >= eventsMax * 1.1) this.#events = this.#events.slice(-eventsMax);
    for (const listener of this.#listeners) listener(event);
    return event;
  }

  /** Returns the events after the event with this ID. An `id` of 0 requests all retained events. */
  after(id: number): EventHistory {
    const oldestId = this.#events[0]?.id ?? this.#nextId;
    // If this log has not issued the ID yet, return all events and mark them as incomplete. Such an ID must
    // come from an earlier log, before the system clock was set back.
    if (id >= this.#nextId) return { events: this.#events, isWhole: false };
    return {
      events: this.#events.filter((event) => event.id > id),
      isWhole: id === 0 || id >= oldestId - 1,
    };
  }

  get nextId(): number {
    return this.#nextId;
  }

  /** Returns a function that removes the listener. */
  listen(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/**
 * Converts events to updates, sorted by time. Sorting can put the IDs out of order. An affected update also
 * has a `resume` ID, from which a disconnected reader can continue without missing an event.
 */
export function toEventUpdates(events: readonly ClusterEvent[]): readonly ClusterUpdate[] {
  let lowestLaterId = Infinity;
  const updates = sortByTime(events)
    .toReversed()
    .map((event): ClusterUpdate => {
      const resume = Math.min(event.id, lowestLaterId - 1);
      lowestLaterId = Math.min(event.id, lowestLaterId);
      return { kind: 'event', event, ...(resume === event.id ? {} : { resume }) };
    });
  return updates.reverse();
}
