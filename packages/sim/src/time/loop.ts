// The loop under everything: events one after another, each with all the promises that it settles.
// Between two events no promise is left that could go on, so the order of everything follows from
// the heap alone.
import { EventHeap, mixHash } from '@corral/raft/testing';
import type { TimedEvent } from '@corral/raft/testing';

/** What happens to an event of a process depends on it: a paused program gets timers first. */
export type EventKind = 'timer' | 'input' | 'deferred';

/** Whose event it is: the dead get none, the paused get theirs later. */
export type Owner = { admits(event: SimEvent): boolean; readonly number: number };

export type SimEvent = TimedEvent & {
  readonly owner: Owner | undefined;
  readonly kind: EventKind;
  /** Undefined once it is cancelled. */
  run: (() => void) | undefined;
};

const settled = Promise.resolve();

export class Loop {
  /** Virtual milliseconds since the beginning. */
  now = 0;
  /** A hash of everything that happened, in order. */
  trace = 0;
  events = 0;
  /** Called after each event and its promises. */
  afterEvent: (event: SimEvent) => void = () => undefined;
  readonly #heap = new EventHeap<SimEvent>();
  #stopped = false;

  at(time: number, run: () => void, owner?: Owner, kind: EventKind = 'input'): SimEvent {
    const event: SimEvent = { at: Math.max(time, this.now), order: 0, owner, kind, run };
    this.#heap.add(event);
    return event;
  }

  /** Puts an event back that was held. */
  again(event: SimEvent): void {
    event.at = this.now;
    this.#heap.add(event);
  }

  /** Mixes a fact into the trace, so that two runs of one seed can be compared. */
  note(fact: number): void {
    this.trace = mixHash(this.trace, fact);
  }

  /** Ends `runUntil` behind the present event; the next call goes on. */
  stop(): void {
    this.#stopped = true;
  }

  /** Runs all events up to `time`. Rejects with what an event or `afterEvent` throws. */
  runUntil(time: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let before: SimEvent | undefined;
      // A tick runs behind all promises; from within one the next tick is the cheapest way to wait
      // for them (0.2 µs, where setImmediate takes 1.3).
      const next = (): void => process.nextTick(step);
      const step = (): void => {
        try {
          if (before !== undefined) this.afterEvent(before);
          if (this.#stopped) {
            this.#stopped = false;
            resolve();
            return;
          }
          before = this.#takeNext(time);
          if (before === undefined) {
            this.now = Math.max(this.now, time);
            resolve();
            return;
          }
          before.run?.();
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
          return;
        }
        void settled.then(next);
      };
      void settled.then(next);
    });
  }

  #takeNext(time: number): SimEvent | undefined {
    for (;;) {
      const event = this.#heap.takeUntil(time);
      if (event === undefined) return undefined;
      if (event.run === undefined || event.owner?.admits(event) === false) continue;
      this.now = event.at;
      this.events += 1;
      this.trace = mixHash(this.trace, event.at * 1000 + (event.owner?.number ?? 0));
      return event;
    }
  }
}
