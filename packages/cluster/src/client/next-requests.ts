// The next requests of programs that reach the stores at their doors: the keeper lets them fail.
import { hasErrorCode, systemClock } from '@corral/kit';
import { NextFailures } from '../keeper/controller/next-failures.js';
import type { FailureOrder, NextFailure } from '../model/runtime/request-failures.js';
import { WaitingFailures } from '../nodes/doors/waiting-failures.js';
import type { FailsNext } from '../nodes/doors/waiting-failures.js';
import type { KeeperLink } from './keeper-link.js';

export class NextRequests {
  readonly #keeper: KeeperLink;

  constructor(keeper: KeeperLink) {
    this.#keeper = keeper;
  }

  /** Programs that connect from now on can be hit, where the machine allows it. The first `fail` does the same. */
  async watch(): Promise<void> {
    try {
      await this.#keeper.call('watchRequests', {});
    } catch (error) {
      if (!hasErrorCode(error, 'E_FAULT_UNAVAILABLE')) throw error;
    }
  }

  /** Resolves when any request that comes is counted. Throws ClusterError E_FAULT_UNAVAILABLE. */
  fail(order: FailureOrder): Promise<NextFailure> {
    return this.#keeper.call('failNext', order);
  }

  /** How that one stands: at once when it is over, else as soon as it is, or after `waitMs`. */
  look(
    id: number,
    { waitMs = 0, signal }: { readonly waitMs?: number; readonly signal?: AbortSignal } = {},
  ): Promise<NextFailure | undefined> {
    return this.#keeper.call('nextFailure', { id, waitMs }, { signal });
  }

  /**
   * Since the cluster started, a client has sent something to its `endpoints`, or another process has asked for its
   * addresses. Also true where that cannot be known.
   */
  hasClients(): Promise<boolean> {
    return this.#keeper.call('hasClients', { caller: process.pid });
  }

  /** None that waits for its request fails any more. */
  async forget(): Promise<void> {
    await this.#keeper.call('forgetFailures', {});
  }
}

/** The same for a witness in this process, which has seen all its connections from their start. */
export function nextRequestsAt(witness: FailsNext): Pick<NextRequests, 'fail' | 'look' | 'forget'> {
  const waiting = new WaitingFailures();
  const failures = new NextFailures({
    clock: systemClock,
    killLeader: () =>
      Promise.reject(
        new Error(
          'this fault-injection proxy is not in front of a cluster, so it cannot kill the leader',
        ),
      ),
    requests: {
      watch: () => Promise.resolve(),
      failNext: (order) => waiting.ask(witness, order),
      forget() {
        waiting.forget();
        return Promise.resolve();
      },
      unwatched: () => Promise.resolve(0),
    },
  });
  return {
    fail: (order) => failures.ask(order),
    look: (id, { waitMs = 0, signal = new AbortController().signal } = {}) =>
      failures.look(id, waitMs, signal),
    forget: () => failures.forget(),
  };
}
