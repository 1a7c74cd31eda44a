// The simulation's event loop. It runs one event at a time, and then all promise callbacks that the
// event triggered. So the event queue alone determines the order of execution.
import { EventHeap, mixHash } from '@corral/raft/testing';
import type { TimedEvent } from '@corral/raft/testing';

/** The kind of an event. When a paused process resumes, it receives its held events in this order. */
export type EventKind = 'timer' | 'input' | 'deferred';

/**
 * The process that an event belongs to. A dead process gets no events, and a paused one gets them
 * when it resumes.
 */
export type EventOwner = { accepts(event: SimEvent): boolean; readonly number: number };

export type SimEvent = TimedEvent & {
  readonly owner: EventOwner | undefined;
  readonly kind: EventKind;
  /** Undefined once the event is canceled. */
  run: (() => void) | undefined;
};

const resolvedPromise = Promise.resolve();

export class EventLoop {
  /** Virtual milliseconds since the start of the run. */
  now = 0;
  /** A running hash of all events so far, used to check that runs are deterministic. */
  trace = 0;
  events = 0;
  /** Called after each event and its promise callbacks. */
  afterEvent: (event: SimEvent) => void = () => undefined;
  readonly #heap = new EventHeap<SimEvent>();
  #stopped = false;

  scheduleAt(
    time: number,
    run: () => void,
    owner?: EventOwner,
    kind: EventKind = 'input',
  ): SimEvent {
    const event: SimEvent = { at: Math.max(time, this.now), order: 0, owner, kind, run };
    this.#heap.add(event);
    return event;
  }

  /** Reschedules an event that a paused process held back, to run now. */
  requeue(event: SimEvent): void {
    event.at = this.now;
    this.#heap.add(event);
  }

  /** Mixes a value into `trace`, so that two runs of the same seed can be compared. */
  addToTrace(value: number): void {
    this.trace = mixHash(this.trace, value);
  }

  /** Makes `runUntil` return after the current event. The next call continues from there. */
  stop(): void {
    this.#stopped = true;
  }

  /** Runs all events up to `time`. Rejects if an event or `afterEvent` throws. */
  runUntil(time: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let current: SimEvent | undefined;
      // Wait for all pending promise callbacks by calling `nextTick` from within one of them. That
      // is cheaper than setImmediate (0.2 µs instead of 1.3 µs).
      const next = (): void => process.nextTick(step);
      const step = (): void => {
        try {
          if (current !== undefined) this.afterEvent(current);
          if (this.#stopped) {
            this.#stopped = false;
            resolve();
            return;
          }
          current = this.#takeNext(time);
          if (current === undefined) {
            this.now = Math.max(this.now, time);
            resolve();
            return;
          }
          current.run?.();
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
          return;
        }
        void resolvedPromise.then(next);
      };
      void resolvedPromise.then(next);
    });
  }

  #takeNext(time: number): SimEvent | undefined {
    for (;;) {
      const event = this.#heap.takeUntil(time);
      if (event === undefined) return undefined;
      if (event.run === undefined || event.owner?.accepts(event) === false) continue;
      this.now = event.at;
      this.events += 1;
      this.trace = mixHash(this.trace, event.at * 1000 + (event.owner?.number ?? 0));
      return event;
    }
  }
}
