// A min-heap of events in virtual time. Events with the same time are returned in insertion order.

export type Timed = {
  /** The virtual time at which the event is due. */
  at: number;
  /** Insertion order, assigned by `EventHeap.add`. */
  order: number;
};

export class EventHeap<Event extends Timed> {
  readonly #events: Event[] = [];
  #order = 0;

  add(event: Event): void {
    this.#order += 1;
    event.order = this.#order;
    const events = this.#events;
    let hole = events.length;
    events.push(event);
    while (hole > 0) {
      const above = (hole - 1) >> 1;
      const parent = events[above];
      if (parent === undefined || !isBefore(event, parent)) break;
      events[hole] = parent;
      hole = above;
    }
    events[hole] = event;
  }

  /** Removes and returns the earliest event, unless it is due after `time`. */
  takeUntil(time: number): Event | undefined {
    const events = this.#events;
    const first = events[0];
    if (first === undefined || first.at > time) return undefined;
    const last = events.pop();
    if (last !== undefined && events.length > 0) this.#sink(last);
    return first;
  }

  #sink(event: Event): void {
    const events = this.#events;
    let hole = 0;
    for (;;) {
      let below = 2 * hole + 1;
      let child = events[below];
      if (child === undefined) break;
      const other = events[below + 1];
      if (other !== undefined && isBefore(other, child)) {
        below += 1;
        child = other;
      }
      if (isBefore(event, child)) break;
      events[hole] = child;
      hole = below;
    }
    events[hole] = event;
  }
}

function isBefore(a: Timed, b: Timed): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
