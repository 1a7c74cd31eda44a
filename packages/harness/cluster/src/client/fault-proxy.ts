// Puts a fault proxy in front of the members, so that a test can fail single requests of an
// application. The proxy's package is loaded on first use.
import { ClusterError, toMilliseconds, systemClock } from '@corral/kit';
import type { Duration } from '@corral/kit';
import type { RequestFaultKind as ProxyFaultKind, FaultProxy } from '@corral/fault-proxy';
import type { RequestFaultOutcome } from '../model/runtime/request-faults.js';
import { PendingFaults } from '../nodes/client-proxy/pending-faults.js';

export type RequestFaultKind = ProxyFaultKind<'etcd'>;

export type PendingRequestFault = {
  /**
   * Resolves when the fault has been injected, with the request's name and the member's response.
   * Throws ClusterError E_TIMEOUT if no matching request arrives in time (15 s by default), and
   * E_FAILED if the fault could not be injected, or was healed first.
   */
  hit(options?: { readonly within?: Duration }): Promise<{
    readonly request: string;
    /** The member's response to the request, or null if there was none. */
    readonly answer: string | null;
  }>;
};

export class LazyFaultProxy {
  readonly #killLeader: (url: string) => Promise<unknown>;
  readonly #pending = new PendingFaults();
  #proxy: Promise<FaultProxy> | undefined;
  #leaderKill: Promise<unknown> = Promise.resolve();

  /** `killLeader` receives the URL of the member that the application is connected to. */
  constructor(killLeader: (url: string) => Promise<unknown>) {
    this.#killLeader = (url) => (this.#leaderKill = killLeader(url));
  }

  /**
   * Returns the proxy's URLs. The first call starts the proxy, in front of the members that `getMemberUrls`
   * returns.
   */
  async urls(getMemberUrls: () => Promise<readonly string[]>): Promise<readonly string[]> {
    this.#proxy ??= getMemberUrls().then(async (urls) => {
      const { FaultProxy } = await import('@corral/fault-proxy');
      const killLeader = this.#killLeader;
      return FaultProxy.open({ members: urls, clock: systemClock, killLeader });
    });
    try {
      return (await this.#proxy).urls;
    } catch (error) {
      // Allow a retry, since the members may be reachable next time.
      this.#proxy = undefined;
      throw error;
    }
  }

  /** Like `heal`, but also closes the application's connections. */
  async reset(): Promise<void> {
    (await this.#proxy)?.begin();
    await this.heal();
  }

  /** Cancels pending faults, ends those that have started, and waits for a leader kill that is in progress. */
  async heal(): Promise<void> {
    const proxy = await this.#proxy;
    this.#pending.cancelAll();
    await proxy?.endOngoingFaults();
    // Ignore a failed kill here. It is already reported on the request that triggered it.
    await this.#leaderKill.catch(() => undefined);
  }

  /** Resolves when applications can reach all members through the proxy again. */
  async ready(): Promise<void> {
    await (await this.#proxy)?.ready();
  }

  /**
   * Arms a fault for the `count`th request that matches `request`. Throws ClusterError E_CONFIG unless `urls`
   * has started the proxy.
   */
  async failNext(request: string, kind: RequestFaultKind, count = 1): Promise<PendingRequestFault> {
    if (this.#proxy === undefined) {
      throw new ClusterError(
        'E_CONFIG',
        'cannot inject a request fault: the fault-injection proxy has not been started',
        {
          remedies: ['use the URLs from cluster.witnessed() in your application'],
        },
      );
    }
    const outcome = this.#pending.inject(await this.#proxy, { name: request, kind, count });
    return {
      async hit({ within = 15_000 } = {}) {
        const timeoutMs = toMilliseconds(within);
        const timeoutAbort = new AbortController();
        const timeout = systemClock
          .sleep(timeoutMs, { signal: timeoutAbort.signal })
          .then(() => undefined);
        const result = await Promise.race([outcome, timeout]).finally(() => timeoutAbort.abort());
        return toHitResult(result, `${request}=${kind}`, timeoutMs);
      },
    };
  }

  async close(): Promise<void> {
    const proxy = await this.#proxy?.catch(() => undefined);
    this.#proxy = undefined;
    await proxy?.close();
  }
}

function toHitResult(
  outcome: RequestFaultOutcome | undefined,
  faultText: string,
  timeoutMs: number,
): { readonly request: string; readonly answer: string | null } {
  if (outcome === undefined) {
    const message = `no matching request arrived within ${timeoutMs / 1_000} s: ${faultText}`;
    throw new ClusterError('E_TIMEOUT', message);
  }
  if (outcome.hit !== null) return outcome.hit;
  throw new ClusterError(
    'E_FAILED',
    `the fault ${faultText} could not be injected: ${outcome.problem}`,
  );
}
