// Addresses at which single requests of a program can fail. The witness behind them is loaded when a test asks for it.
import { ClusterError, toMilliseconds, systemClock } from '@corral/kit';
import type { Duration } from '@corral/kit';
import type { FailureKind as KindOf, Seen, Witness } from '@corral/witness';

export type FailureKind = KindOf<'etcd'>;

/** A request that is to fail. */
export type ComingRequest = {
  /**
   * Resolves when it has failed: with its name, and what the store said to it. Throws ClusterError E_TIMEOUT when no
   * such request comes within 15 s, or the time given, and E_FAILED when it could not fail so.
   */
  hit(options?: { readonly within?: Duration }): Promise<{
    readonly request: string;
    readonly answer: string | null;
  }>;
};

export class Witnessed {
  readonly #killLeader: (url: string) => Promise<unknown>;
  #witness: Promise<Witness> | undefined;
  /** Settled, or of a leader that is about to die. */
  #death: Promise<unknown> = Promise.resolve();

  /** `killLeader` gets the URL of the member that a program talks to. */
  constructor(killLeader: (url: string) => Promise<unknown>) {
    this.#killLeader = (url) => (this.#death = killLeader(url));
  }

  /** `members` are asked for once. */
  async urls(members: () => Promise<readonly string[]>): Promise<readonly string[]> {
    this.#witness ??= members().then(async (urls) => {
      const { Witness } = await import('@corral/witness');
      const killLeader = this.#killLeader;
      return Witness.open({ members: urls, clock: systemClock, killLeader });
    });
    try {
      return (await this.#witness).urls;
    } catch (error) {
      // The members may be there next time.
      this.#witness = undefined;
      throw error;
    }
  }

  /** Programs of another test come, and no failure waits for them. Resolves when none is under way either. */
  async begin(): Promise<void> {
    (await this.#witness)?.begin();
    // Why nobody died is said where the request was seen.
    await this.#death.catch(() => undefined);
  }

  /** Resolves when programs reach all members again. */
  async ready(): Promise<void> {
    await (await this.#witness)?.ready();
  }

  /** Throws ClusterError E_CONFIG where no program can have the addresses yet. */
  async failNext(request: string, kind: FailureKind, count = 1): Promise<ComingRequest> {
    if (this.#witness === undefined) {
      throw new ClusterError(
        'E_CONFIG',
        'cannot inject a request fault: the fault-injection proxy has not been started',
        {
          remedies: ['use the URLs from cluster.witnessed() in your application'],
        },
      );
    }
    const { came } = (await this.#witness).failNext(request, kind, count);
    return {
      async hit({ within = 15_000 } = {}) {
        const timeoutMs = toMilliseconds(within);
        const over = new AbortController();
        const isLate = systemClock.sleep(timeoutMs, { signal: over.signal }).then(() => undefined);
        const seen = await Promise.race([came, isLate]).finally(() => over.abort());
        return asHit(seen, `${request}=${kind}`, timeoutMs);
      },
    };
  }

  async close(): Promise<void> {
    const witness = await this.#witness?.catch(() => undefined);
    this.#witness = undefined;
    await witness?.close();
  }
}

/** Throws ClusterError. */
function asHit(
  seen: Seen | undefined,
  what: string,
  timeoutMs: number,
): { readonly request: string; readonly answer: string | null } {
  if (seen === undefined) {
    const message = `no matching request arrived within ${timeoutMs / 1_000} s: ${what}`;
    throw new ClusterError('E_TIMEOUT', message);
  }
  const { text: request, answer, failure, problem } = seen;
  if (failure !== undefined) return { request, answer: answer ?? null };
  throw new ClusterError(
    'E_FAILED',
    `${request} arrived, but the fault ${what} could not be injected: ${problem}`,
  );
}
