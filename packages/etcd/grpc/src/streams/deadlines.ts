// Expires calls whose deadline has passed. One timer serves the whole connection. Most calls finish
// long before their deadline, and a timer for each would cost more than handling the call.
import type { Clock, Timer } from '@corral/kit';

type Expirable = { readonly deadline: number | undefined; expire(): void };

export class DeadlineTracker {
  readonly #clock: Clock;
  readonly #calls = new Set<Expirable>();
  #timer: Timer | undefined;
  #timerDeadline = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(call: Expirable): void {
    if (call.deadline === undefined) return;
    this.#calls.add(call);
    if (call.deadline < this.#timerDeadline) this.#armTimer(call.deadline);
  }

  delete(call: object): void {
    this.#calls.delete(call as Expirable);
  }

  close(): void {
    this.#timer?.cancel();
    this.#calls.clear();
  }

  #armTimer(deadline: number): void {
    this.#timer?.cancel();
    this.#timerDeadline = deadline;
    const delayMs = Math.max(0, deadline - this.#clock.now());
    this.#timer = this.#clock.setTimer(delayMs, () => this.#expireOverdue(), { background: true });
  }

  #expireOverdue(): void {
    this.#timer = undefined;
    this.#timerDeadline = Infinity;
    const now = this.#clock.now();
    let next = Infinity;
    for (const call of this.#calls) {
      const { deadline = now } = call;
      if (deadline > now) {
        next = Math.min(next, deadline);
        continue;
      }
      this.#calls.delete(call);
      call.expire();
    }
    if (next < this.#timerDeadline) this.#armTimer(next);
  }
}
