// The starts of one node, whatever it is made of: one at a time, and a node that is ended meanwhile gives
// its start up.
import { ClusterError } from '@corral/kit';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { startAgain } from '../../model/status/boot-failure.js';

/**
 * One start. It calls `checkWanted` after all that it waited for: this throws ClusterError E_FAILED where the
 * node was ended meanwhile.
 */
export type Start = (checkWanted: () => void) => Promise<void>;

type Begun = {
  readonly ended: Promise<void>;
  /** The start of a reboot that took its place. */
  next?: Begun;
};

export class Starts {
  readonly #node: NodeHandle;
  /** How often the node was ended or rebooted, and the last time how. */
  #ends = 0;
  #how = '';
  /** Undefined while none is under way. */
  #current: Begun | undefined;

  constructor(node: NodeHandle) {
    this.#node = node;
  }

  /** A caller who asks while the node starts joins that start. */
  join(start: Start): Promise<void> {
    return settled(this.#current ?? this.#begin(start));
  }

  /** A reboot takes the place of a start under way, also for those who wait for that. */
  replace(start: Start): Promise<void> {
    const former = this.#current;
    this.end();
    const next = this.#begin(start);
    if (former !== undefined) former.next = next;
    return settled(next);
  }

  /** A start under way gives up. */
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

/** A unit may reboot the node while it boots: then the last boot counts. */
async function settled(begun: Begun): Promise<void> {
  await begun.ended.catch(() => undefined);
  return begun.next === undefined ? begun.ended : settled(begun.next);
}
