// Relays one connection in both directions. A close or reset on one side is passed on to the other.
import { resetConnection } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import type { LinkRule } from '../../model/runtime/runtime.js';
import { ShapedPipe } from './shaped-pipe.js';
import type { Endpoint } from './shaped-pipe.js';

export class RelayedConnection {
  readonly #forward: ShapedPipe;
  readonly #backward: ShapedPipe;
  readonly #sockets: readonly [Endpoint, Endpoint];
  readonly #onClose: () => void;
  #isClosed = false;

  constructor(
    options: { accepted: Endpoint; target: Endpoint; clock: Clock; prng: Prng },
    onClose: () => void,
  ) {
    const { accepted, target, clock, prng } = options;
    this.#sockets = [accepted, target];
    this.#onClose = onClose;
    this.#forward = new ShapedPipe({ from: accepted, to: target, clock, prng });
    this.#backward = new ShapedPipe({ from: target, to: accepted, clock, prng });
    for (const socket of this.#sockets) {
      socket.on('error', () => this.reset());
      socket.on('close', () => this.#onSocketClosed());
    }
  }

  start(): void {
    this.#forward.start();
    this.#backward.start();
  }

  setRules(forward: LinkRule, backward: LinkRule): void {
    this.#forward.setRule(forward);
    this.#backward.setRule(backward);
  }

  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  reset(): void {
    for (const socket of this.#sockets) resetConnection(socket);
  }

  #onSocketClosed(): void {
    if (this.#isClosed || !this.#sockets.every((socket) => socket.destroyed)) return;
    this.#isClosed = true;
    this.#forward.stop();
    this.#backward.stop();
    this.#onClose();
  }
}
