// A min-heap of events in virtual time. Events with the same time are returned in insertion order.

export type TimedEvent = {
  /** The virtual time at which the event is due. */
  at: number;
  /** Insertion order, assigned by `EventHeap.add`. */
  order: number;
};

export class EventHeap<Event extends TimedEvent> {
  readonly #events: Event[] = [];
  #order = 0;

  add(event: Event): void {
    this.#order += 1;
    event.order = this.#order;
    const events = this.#events;
    let index = events.length;
    events.push(event);
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = events[parentIndex];
      if (parent === undefined || !isBefore(event, parent)) break;
      events[index] = parent;
      index = parentIndex;
    }
    events[index] = event;
  }

  /** Removes and returns the earliest event, unless it is due after `time`. */
  takeUntil(time: number): Event | undefined {
    const events = this.#events;
    const first = events[0];
    if (first === undefined || first.at > time) return undefined;
    const last = events.pop();
    if (last !== undefined && events.length > 0) this.#siftDown(last);
    return first;
  }

  #siftDown(event: Event): void {
    const events = this.#events;
    let index = 0;
    for (;;) {
      let childIndex = 2 * index + 1;
      let child = events[childIndex];
      if (child === undefined) break;
      const sibling = events[childIndex + 1];
      if (sibling !== undefined && isBefore(sibling, child)) {
        childIndex += 1;
        child = sibling;
      }
      if (isBefore(event, child)) break;
      events[index] = child;
      index = childIndex;
    }
    events[index] = event;
  }
}

function isBefore(a: TimedEvent, b: TimedEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
