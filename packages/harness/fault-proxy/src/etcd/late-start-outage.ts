// The outage caused by the `late-start` fault. It starts at the application's first connection, so
// that it also affects an application that is slow to start.
import type { Clock, Timer } from '@corral/kit';
import { outageMs } from '../injection/run.js';

export class LateStartOutage {
  readonly #clock: Clock;
  readonly #runStartedAt: number;
  readonly #setPortsClosed: (isClosed: boolean) => void;
  #timer: Timer | undefined;
  /**
   * When the outage started, in milliseconds since this object was created. Undefined until the
   * first connection attempt.
   */
  startedAtMs: number | undefined;
  isActive = false;

  constructor(clock: Clock, setPortsClosed: (isClosed: boolean) => void) {
    this.#clock = clock;
    this.#runStartedAt = clock.now();
    this.#setPortsClosed = setPortsClosed;
  }

  /**
   * Called for each new connection. The first call starts the outage. Returns false if the connection must be
   * reset.
   */
  admitConnection(): boolean {
    if (this.startedAtMs === undefined) {
      this.startedAtMs = this.#clock.now() - this.#runStartedAt;
      this.isActive = true;
      this.#setPortsClosed(true);
      this.#timer = this.#clock.setTimer(outageMs, () => this.stop());
    }
    return !this.isActive;
  }

  stop(): void {
    this.#timer?.cancel();
    if (!this.isActive) return;
    this.isActive = false;
    this.#setPortsClosed(false);
  }
}
