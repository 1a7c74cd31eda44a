// Injects faults into upcoming requests of applications that connect through the client proxies.
// The daemon does the injection.
import { hasErrorCode, systemClock } from '@corral/kit';
import { RequestFaultTracker } from '../daemon/controller/request-faults.js';
import type { RequestFaultSpec, RequestFaultStatus } from '../model/runtime/request-faults.js';
import { PendingFaults } from '../nodes/client-proxy/pending-faults.js';
import type { FaultInjector } from '../nodes/client-proxy/pending-faults.js';
import type { DaemonClient } from './daemon-client.js';

export class RequestFaultClient {
  readonly #daemon: DaemonClient;

  constructor(daemon: DaemonClient) {
    this.#daemon = daemon;
  }

  /**
   * Starts watching new client connections, so that faults can be injected into their requests.
   * Does nothing if the host does not support that. The first call of `fail` also starts watching.
   */
  async watch(): Promise<void> {
    try {
      await this.#daemon.call('watchRequests', {});
    } catch (error) {
      if (!hasErrorCode(error, 'E_FAULT_UNAVAILABLE')) throw error;
    }
  }

  /** Registers a request fault, and resolves when it is armed. Throws ClusterError E_FAULT_UNAVAILABLE. */
  fail(spec: RequestFaultSpec): Promise<RequestFaultStatus> {
    return this.#daemon.call('failNext', spec);
  }

  /** Returns the status of the request fault `id`, after waiting up to `waitMs` for its outcome. */
  look(
    id: number,
    { waitMs = 0, signal }: { readonly waitMs?: number; readonly signal?: AbortSignal } = {},
  ): Promise<RequestFaultStatus | undefined> {
    return this.#daemon.call('nextFailure', { id, waitMs }, { signal });
  }

  /**
   * Whether the cluster has been used since it started: a client has sent data to its `endpoints`,
   * or another process has queried its addresses. Also true if that cannot be determined.
   */
  hasClients(): Promise<boolean> {
    return this.#daemon.call('hasClients', { caller: process.pid });
  }

  /** Cancels all request faults that are still waiting for their request. */
  async forget(): Promise<void> {
    await this.#daemon.call('forgetFailures', {});
  }
}

/**
 * Provides `fail`, `look` and `forget` for a fault proxy in this process. No `watch` is needed,
 * because that proxy sees all its connections from the start.
 */
export function createRequestFaultClient(
  faultProxy: FaultInjector,
): Pick<RequestFaultClient, 'fail' | 'look' | 'forget'> {
  const pendingFaults = new PendingFaults();
  const tracker = new RequestFaultTracker({
    clock: systemClock,
    killLeader: () =>
      Promise.reject(
        new Error(
          'this fault-injection proxy is not in front of a cluster, so it cannot kill the leader',
        ),
      ),
    requests: {
      watch: () => Promise.resolve(),
      failNext: (spec) => pendingFaults.inject(faultProxy, spec),
      cancelPending() {
        pendingFaults.cancelAll();
        return Promise.resolve();
      },
      countUnwatched: () => Promise.resolve(0),
    },
  });
  return {
    fail: (spec) => tracker.add(spec),
    look: (id, { waitMs = 0, signal = new AbortController().signal } = {}) =>
      tracker.getStatus(id, waitMs, signal),
    forget: () => tracker.cancelPending(),
  };
}
