// Expires calls whose deadline has passed. One timer serves the whole connection, because most
// calls finish long before their deadline, and a timer per call would cost more than the response.
import type { Clock, Timer } from '@corral/kit';

type Limited = { readonly deadline: number | undefined; expire(): void };

export class Deadlines {
  readonly #clock: Clock;
  readonly #calls = new Set<Limited>();
  #timer: Timer | undefined;
  #timerAt = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(call: Limited): void {
    if (call.deadline === undefined) return;
    this.#calls.add(call);
    if (call.deadline < this.#timerAt) this.#set(call.deadline);
  }

  delete(call: object): void {
    this.#calls.delete(call as Limited);
  }

  close(): void {
    this.#timer?.cancel();
    this.#calls.clear();
  }

  #set(at: number): void {
    this.#timer?.cancel();
    this.#timerAt = at;
    const delayMs = Math.max(0, at - this.#clock.now());
    this.#timer = this.#clock.setTimer(delayMs, () => this.#expire(), { background: true });
  }

  #expire(): void {
    this.#timer = undefined;
    this.#timerAt = Infinity;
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
    if (next < this.#timerAt) this.#set(next);
  }
}
