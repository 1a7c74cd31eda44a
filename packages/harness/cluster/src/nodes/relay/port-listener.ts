// Makes a port of the host accept connection attempts, let them hang or refuse them, as link rules require.
import { SerialQueue, isOutOfDescriptors, retryWhileAddressInUse } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { LinkRule } from '../../model/runtime/runtime.js';
import { listenRetryMs } from './connect-target.js';

type ListenerMode = 'open' | 'blackhole' | 'closed';

export type CloseListener = () => Promise<void> | void;

/** The function that binds the port in each mode. */
type Binders = Readonly<Record<'open' | 'blackhole', () => Promise<CloseListener>>>;

/**
 * How long a closed listener may still occupy its address. If another thread is starting a program, the child
 * process holds a copy of every socket from fork(2) until execve(2), which takes long on a busy machine.
 */
const releaseTimeoutMs = 2_000;

/**
 * Chooses how a port handles new connections under these link rules. If either direction is cut, new
 * connections hang, because both accepting and refusing a connection need a round trip.
 */
export function toListenerMode(isUp: boolean, toNode: LinkRule, toClient: LinkRule): ListenerMode {
  if (toNode.cut || toClient.cut) return 'blackhole';
  return isUp && !toNode.refuse && !toClient.refuse ? 'open' : 'closed';
}

export class PortListener {
  readonly #binders: Binders;
  readonly #clock: Clock;
  #desiredMode: ListenerMode = 'closed';
  #mode: ListenerMode = 'closed';
  #closeListener: CloseListener | undefined;
  #releasedAt: number;
  readonly #transitions = new SerialQueue();

  constructor(binders: Binders, clock: Clock) {
    this.#binders = binders;
    this.#clock = clock;
    // This instance may replace another one that has just closed a listener on the same address.
    this.#releasedAt = clock.now();
  }

  get isBound(): boolean {
    return this.#mode !== 'closed';
  }

  /** Switches the port to `mode`. Transitions run one at a time, and a mode that has been superseded is skipped. */
  setMode(mode: ListenerMode): Promise<void> {
    this.#desiredMode = mode;
    const transition = this.#transitions.run(() => this.#applyMode());
    transition.catch((error: unknown) => {
      if (!isOutOfDescriptors(error)) return;
      const retry = (): void => void this.setMode(this.#desiredMode).catch(() => undefined);
      this.#clock.setTimer(listenRetryMs, retry, { background: true });
    });
    return transition;
  }

  async #applyMode(): Promise<void> {
    const mode = this.#desiredMode;
    if (mode === this.#mode) return;
    await this.#closeListener?.();
    if (this.isBound) this.#releasedAt = this.#clock.now();
    this.#closeListener = undefined;
    this.#mode = 'closed';
    if (mode !== 'closed') await this.#bind(mode);
  }

  /** Waits for an address that was released recently, unless `mode` is superseded in the meantime. */
  #bind(mode: keyof Binders): Promise<void> {
    const bind = async (): Promise<void> => {
      if (mode !== this.#desiredMode) return;
      this.#closeListener = await this.#binders[mode]();
      this.#mode = mode;
    };
    return retryWhileAddressInUse(bind, this.#clock, this.#releasedAt + releaseTimeoutMs);
  }
}
