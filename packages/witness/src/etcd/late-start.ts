// The outage of `late-start`. It begins with the program's first connection, so it meets a program that starts slowly.
import type { Clock, Timer } from '@corral/kit';
import { outageMs } from '../run/run.js';

export class LateStart {
  readonly #clock: Clock;
  readonly #begun: number;
  readonly #shut: (isShut: boolean) => void;
  #timer: Timer | undefined;
  /** Milliseconds since the run began; undefined while nobody has tried to connect. */
  from: number | undefined;
  isOn = false;

  /** `setPortsClosed` closes and opens all ports. */
  constructor(clock: Clock, shut: (isShut: boolean) => void) {
    this.#clock = clock;
    this.#begun = clock.now();
    this.#shut = shut;
  }

  /** Called for each connection. False: it is to be reset. */
  admits(): boolean {
    if (this.from === undefined) {
      this.from = this.#clock.now() - this.#begun;
      this.isOn = true;
      this.#shut(true);
      this.#timer = this.#clock.setTimer(outageMs, () => this.end());
    }
    return !this.isOn;
  }

  end(): void {
    this.#timer?.cancel();
    if (!this.isOn) return;
    this.isOn = false;
    this.#shut(false);
  }
}
