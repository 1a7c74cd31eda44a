// Detects clients that vanished without closing the connection. After a long silence, a client is
// pinged and must respond.
import type { Clock, Timer } from '@corral/kit';

type KeepaliveOptions = {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly ask: () => void;
  readonly giveUp: () => void;
};

export class Keepalive {
  readonly #options: KeepaliveOptions;
  #heardAt: number;
  #timer: Timer;

  constructor(options: KeepaliveOptions) {
    this.#options = options;
    this.#heardAt = options.clock.now();
    this.#timer = this.#after(options.intervalMs, () => this.#check());
  }

  heard(): void {
    this.#heardAt = this.#options.clock.now();
  }

  close(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { clock, intervalMs, timeoutMs, ask, giveUp } = this.#options;
    const askedAt = clock.now();
    const leftMs = this.#heardAt + intervalMs - askedAt;
    if (leftMs > 0) {
      this.#timer = this.#after(leftMs, () => this.#check());
      return;
    }
    this.#timer = this.#after(timeoutMs, () => {
      if (this.#heardAt < askedAt) giveUp();
      else this.#check();
    });
    ask();
  }

  #after(delayMs: number, run: () => void): Timer {
    return this.#options.clock.setTimer(delayMs, run, { background: true });
  }
}
