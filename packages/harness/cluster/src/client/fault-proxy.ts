// Puts a fault proxy in front of the members, so that a test can fail single requests of an
// application. The proxy's package is loaded on first use.
import { ClusterError, toMilliseconds, systemClock } from '@corral/kit';
import type { Duration } from '@corral/kit';
import type {
  RequestFaultKind as ProxyFaultKind,
  RecordedRequest,
  FaultProxy,
} from '@corral/fault-proxy';

export type RequestFaultKind = ProxyFaultKind<'etcd'>;

export type PendingRequestFault = {
  /**
   * Resolves when the fault has been injected, with the request's name and the member's response.
   * Throws ClusterError E_TIMEOUT if no matching request arrives in time (15 s by default), and
   * E_FAILED if the fault could not be injected.
   */
  hit(options?: { readonly within?: Duration }): Promise<{
    readonly request: string;
    /** The member's response to the request, or null if there was none. */
    readonly answer: string | null;
  }>;
};

export class LazyFaultProxy {
  readonly #killLeader: (url: string) => Promise<unknown>;
  #proxy: Promise<FaultProxy> | undefined;
  #leaderKill: Promise<unknown> = Promise.resolve();

  /** `killLeader` receives the URL of the member that the application is connected to. */
  constructor(killLeader: (url: string) => Promise<unknown>) {
    this.#killLeader = (url) => (this.#leaderKill = killLeader(url));
  }

  /** The first call starts the proxy, in front of the members that `getMemberUrls` returns. */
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

  /** Cancels pending faults, and waits for a leader kill that is in progress. */
  async reset(): Promise<void> {
    (await this.#proxy)?.begin();
    // Ignore a failed kill here. It is already reported on the request that triggered it.
    await this.#leaderKill.catch(() => undefined);
  }

  /** Resolves when applications can reach all members through the proxy again. */
  async ready(): Promise<void> {
    await (await this.#proxy)?.ready();
  }

  /** Throws ClusterError E_CONFIG unless `urls` has started the proxy. */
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
    const { came: requestArrival } = (await this.#proxy).failNext(request, kind, count);
    return {
      async hit({ within = 15_000 } = {}) {
        const timeoutMs = toMilliseconds(within);
        const timeoutAbort = new AbortController();
        const timeout = systemClock
          .sleep(timeoutMs, { signal: timeoutAbort.signal })
          .then(() => undefined);
        const recorded = await Promise.race([requestArrival, timeout]).finally(() =>
          timeoutAbort.abort(),
        );
        return toHitResult(recorded, `${request}=${kind}`, timeoutMs);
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
  recorded: RecordedRequest | undefined,
  faultText: string,
  timeoutMs: number,
): { readonly request: string; readonly answer: string | null } {
  if (recorded === undefined) {
    const message = `no matching request arrived within ${timeoutMs / 1_000} s: ${faultText}`;
    throw new ClusterError('E_TIMEOUT', message);
  }
  const { text: request, answer, failure, problem } = recorded;
  if (failure !== undefined) return { request, answer: answer ?? null };
  throw new ClusterError(
    'E_FAILED',
    `${request} arrived, but the fault ${faultText} could not be injected: ${problem}`,
  );
}
