// A `NodePower` that only records the requests that it receives.
import type { NodePower } from '../control/node-control.js';

export class FakePower implements NodePower {
  /** The requests received so far, in order. */
  readonly asked: string[] = [];

  reboot(): Promise<void> {
    this.asked.push('reboot');
    return Promise.resolve();
  }

  turnOff(): Promise<void> {
    this.asked.push('turn off');
    return Promise.resolve();
  }
}
