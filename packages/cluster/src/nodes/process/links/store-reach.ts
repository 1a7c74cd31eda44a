// From when on others reach the store of a node: as soon as it listens. It is ready only once it has the data of the
// others, and they have to reach it for that. Dials before that are refused, as they would be without links.
import { connect } from 'node:net';
import { unbracketHost } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { UnitState } from '@corral/units';
import { listenersAt } from '../../machine/socket-holder.js';

const lookMs = 20;

export type StoreReachOptions = {
  readonly urls: readonly string[];
  readonly clock: Clock;
  readonly tell: (isReached: boolean) => Promise<void>;
};

export class StoreReach {
  readonly #options: StoreReachOptions;
  #changes = 0;

  constructor(options: StoreReachOptions) {
    this.#options = options;
  }

  /** Resolves when it is told what follows from the state alone. */
  follow(state: UnitState['state']): Promise<void> {
    this.#changes += 1;
    const told = this.#options.tell(state === 'active');
    if (state === 'activating') void this.#tellOnceItListens(this.#changes);
    return told;
  }

  async #tellOnceItListens(change: number): Promise<void> {
    const { urls, clock, tell } = this.#options;
    for (const url of urls) {
      while (!(await isListenedOn(url))) {
        await clock.sleep(lookMs);
        if (change !== this.#changes) return;
      }
    }
    if (change === this.#changes) await tell(true);
  }
}

/** A look at the system's table takes milliseconds, and a server of TLS complains in its log about silent dials. */
function isListenedOn(url: string): boolean | Promise<boolean> {
  const { protocol, hostname, port } = new URL(url);
  const [host, number] = [unbracketHost(hostname), Number(port)];
  if (protocol === 'https:') return listenersAt(host, number).size > 0;
  return new Promise((resolve) => {
    const socket = connect({ host, port: number });
    socket.on('error', () => resolve(false));
    socket.on('connect', () => {
      resolve(true);
      socket.destroy();
    });
  });
}
