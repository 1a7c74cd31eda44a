// Relays one connection in both directions. A close or reset on one side is passed on to the other.
import { resetConnection } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkRule } from '../../model/runtime/runtime.js';
import { ShapedPipe } from './shaped-pipe.js';
import type { Endpoint } from './shaped-pipe.js';

type RelayedConnectionOptions = {
  readonly accepted: Endpoint;
  readonly target: Endpoint;
  /**
   * Whether one end is losing power. A close or reset then leaves the other end open and silent, until the
   * owner calls `reset`.
   */
  readonly holdsCloses?: (() => boolean) | undefined;
  readonly clock: Clock;
  readonly prng: Prng;
};

const silentRule: LinkRule = { ...healthyLinkRule, cut: true };

export class RelayedConnection {
  readonly #forward: ShapedPipe;
  readonly #backward: ShapedPipe;
  readonly #sockets: readonly [Endpoint, Endpoint];
  readonly #onClose: () => void;
  #isClosed = false;
  #isSilent = false;

  constructor(options: RelayedConnectionOptions, onClose: () => void) {
    const { accepted, target, holdsCloses, clock, prng } = options;
    const silenceIfHeld = (): void => {
      if (holdsCloses?.() !== true) return;
      this.setRules(silentRule, silentRule);
      this.#isSilent = true;
    };
    this.#sockets = [accepted, target];
    this.#onClose = onClose;
    this.#forward = new ShapedPipe({ from: accepted, to: target, clock, prng });
    this.#backward = new ShapedPipe({ from: target, to: accepted, clock, prng });
    for (const socket of this.#sockets) {
      // These listeners come before the pipes', which would pass the end of the stream on.
      socket.on('end', silenceIfHeld).on('error', silenceIfHeld);
      socket.on('error', () => this.#isSilent || this.reset());
      socket.on('close', () => this.#onSocketClosed());
    }
  }

  start(): void {
    this.#forward.start();
    this.#backward.start();
  }

  setRules(forward: LinkRule, backward: LinkRule): void {
    if (this.#isSilent) return;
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
