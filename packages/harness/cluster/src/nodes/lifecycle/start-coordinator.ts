// Coordinates the starts of one node, for both process and container nodes. Only one start is
// active at a time, and stopping the node cancels it.
import { ClusterError } from '@corral/kit';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { startNodeRemedy } from '../../model/status/boot-errors.js';

/**
 * A function that starts the node. After each await it must call `throwIfCanceled`, which throws ClusterError
 * E_FAILED if the node was stopped in the meantime.
 */
type StartFunction = (throwIfCanceled: () => void) => Promise<void>;

type StartAttempt = {
  readonly done: Promise<void>;
  /** The start that superseded this one, if the node was rebooted. */
  next?: StartAttempt;
};

export class StartCoordinator {
  readonly #node: NodeHandle;
  /** Incremented each time the node is stopped, killed or rebooted. */
  #generation = 0;
  #cancelReason = '';
  #current: StartAttempt | undefined;

  constructor(node: NodeHandle) {
    this.#node = node;
  }

  /** Runs `start`, or joins the start that is already in progress. */
  join(start: StartFunction): Promise<void> {
    return waitForLastAttempt(this.#current ?? this.#launch(start));
  }

  /**
   * Cancels the start in progress and runs `start` instead, for a reboot. Callers that were waiting
   * get the result of the new start.
   */
  replace(start: StartFunction): Promise<void> {
    const previous = this.#current;
    this.cancel();
    const next = this.#launch(start);
    if (previous !== undefined) previous.next = next;
    return waitForLastAttempt(next);
  }

  cancel(reason: 'ended' | 'stopped' | 'killed' = 'ended'): void {
    this.#cancelReason = reason;
    this.#generation += 1;
    this.#current = undefined;
  }

  #launch(start: StartFunction): StartAttempt {
    const generation = this.#generation;
    const done = start(() => {
      if (generation !== this.#generation) throw this.#canceledError();
    }).finally(() => {
      if (this.#current === attempt) this.#current = undefined;
    });
    const attempt: StartAttempt = { done };
    this.#current = attempt;
    return attempt;
  }

  #canceledError(): ClusterError {
    const message = `${this.#node.plan.name} was ${this.#cancelReason} while it was starting`;
    return new ClusterError('E_FAILED', message, {
      remedies: [startNodeRemedy(this.#node)],
    });
  }
}

/**
 * Waits for a start attempt, and for any attempt that supersedes it. An attempt is superseded when, for
 * example, a unit reboots the node during its boot.
 */
async function waitForLastAttempt(attempt: StartAttempt): Promise<void> {
  await attempt.done.catch(() => undefined);
  return attempt.next === undefined ? attempt.done : waitForLastAttempt(attempt.next);
}
