// Detects clients that vanished without closing the connection. After a long silence, a client is
// pinged and must respond.
import type { Clock, Timer } from '@corral/kit';

type KeepaliveOptions = {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly sendPing: () => void;
  readonly onTimeout: () => void;
};

export class Keepalive {
  readonly #options: KeepaliveOptions;
  #lastActivityAt: number;
  #timer: Timer;

  constructor(options: KeepaliveOptions) {
    this.#options = options;
    this.#lastActivityAt = options.clock.now();
    this.#timer = this.#setTimer(options.intervalMs, () => this.#check());
  }

  recordActivity(): void {
    this.#lastActivityAt = this.#options.clock.now();
  }

  close(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { clock, intervalMs, timeoutMs, sendPing, onTimeout } = this.#options;
    const now = clock.now();
    const remainingMs = this.#lastActivityAt + intervalMs - now;
    if (remainingMs > 0) {
      this.#timer = this.#setTimer(remainingMs, () => this.#check());
      return;
    }
    this.#timer = this.#setTimer(timeoutMs, () => {
      if (this.#lastActivityAt < now) onTimeout();
      else this.#check();
    });
    sendPing();
  }

  #setTimer(delayMs: number, callback: () => void): Timer {
    return this.#options.clock.setTimer(delayMs, callback, { background: true });
  }
}
