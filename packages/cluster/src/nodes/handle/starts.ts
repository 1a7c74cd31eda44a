// Coordinates the starts of one node, on either runtime. Only one start is active at a time, and
// stopping the node cancels it.
import { ClusterError } from '@corral/kit';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { startAgain } from '../../model/status/boot-failure.js';

/**
 * A function that starts a node. It calls `throwIfCanceled` after each wait, which throws
 * ClusterError E_FAILED if the node was stopped in the meantime.
 */
export type Start = (checkWanted: () => void) => Promise<void>;

type Begun = {
  readonly ended: Promise<void>;
  /** The start that superseded this one, if the node was rebooted. */
  next?: Begun;
};

export class Starts {
  readonly #node: NodeHandle;
  /**
   * Incremented each time the node is stopped, killed or rebooted. `#cancelReason` describes the
   * last such event.
   */
  #ends = 0;
  #how = '';
  /** The start in progress, if there is one. */
  #current: Begun | undefined;

  constructor(node: NodeHandle) {
    this.#node = node;
  }

  /** Runs `start`, or joins the start that is already in progress. */
  join(start: Start): Promise<void> {
    return settled(this.#current ?? this.#begin(start));
  }

  /**
   * Cancels the start in progress and runs `start` instead, for a reboot. Callers that were waiting
   * get the result of the new start.
   */
  replace(start: Start): Promise<void> {
    const former = this.#current;
    this.end();
    const next = this.#begin(start);
    if (former !== undefined) former.next = next;
    return settled(next);
  }

  /** Cancels the start in progress, if there is one. */
  end(how: 'ended' | 'stopped' | 'killed' = 'ended'): void {
    this.#how = how;
    this.#ends += 1;
    this.#current = undefined;
  }

  #begin(start: Start): Begun {
    const ends = this.#ends;
    const ended = start(() => {
      if (ends !== this.#ends) throw this.#unwanted();
    }).finally(() => {
      if (this.#current === begun) this.#current = undefined;
    });
    const begun: Begun = { ended };
    this.#current = begun;
    return begun;
  }

  #unwanted(): ClusterError {
    const message = `${this.#node.plan.name} was ${this.#how} while it was starting`;
    return new ClusterError('E_FAILED', message, {
      remedies: [startAgain(this.#node)],
    });
  }
}

/** Returns the result of the last attempt in the chain, because a unit may reboot the node while it is booting. */
async function settled(begun: Begun): Promise<void> {
  await begun.ended.catch(() => undefined);
  return begun.next === undefined ? begun.ended : settled(begun.next);
}
