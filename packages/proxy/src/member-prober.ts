// Probes members so that the proxy can avoid those that are not serving yet. A newly started member
// holds (delays) client requests until it first reaches a quorum. It holds them again only after a
// restart, and a restart closes its connections. A "serving" result therefore stays valid while the
// probe's connection is open.
import { memberProbePath, parseMemberProbe } from '@corral/kit';
import { ConnectionPool } from './connection-pool.js';
import type {
  ResponseListener,
  MemberConnection,
  ConnectionPoolOptions,
} from './connection-pool.js';

const probeTimeoutMs = 1_000;
/** The interval between probes of a member that is not serving. */
const probeIntervalMs = 500;

type ProbeResult =
  | { readonly kind: 'serving'; readonly connection: MemberConnection }
  /**
   * The member delays client requests until it has a quorum. A probe timeout also counts, because a
   * real etcd in that state delays the probe too.
   */
  | { readonly kind: 'holding'; readonly probedAt: number }
  /** The probe failed. The endpoint is marked as failed later, when a forwarded request fails too. */
  | { readonly kind: 'unreachable' };

export class MemberProber {
  /** Probes use their own pool, because a forwarded request's connection is closed when its client disconnects. */
  readonly #pool: ConnectionPool;
  readonly #results = new Map<string, ProbeResult>();
  readonly #pending = new Map<string, Promise<void>>();

  constructor(options: ConnectionPoolOptions) {
    this.#pool = new ConnectionPool(options);
  }

  /**
   * Whether all of `urls` are known to be serving. This is the usual case, and lets a request skip
   * `sortServingFirst`.
   */
  areAllServing(urls: readonly string[]): boolean {
    return urls.every((url) => this.#isServing(url));
  }

  /**
   * Returns `urls` with the members that are holding requests moved to the end. Members whose state
   * is unknown are probed before this returns. Members that are holding requests are probed again
   * in the background.
   */
  async sortServingFirst(urls: readonly string[]): Promise<readonly string[]> {
    const now = this.#pool.options.clock.now();
    const probes: Promise<void>[] = [];
    for (const url of urls) {
      const result = this.#results.get(url);
      if (result?.kind === 'holding') {
        if (now - result.probedAt >= probeIntervalMs) void this.#probe(url);
      } else if (!this.#isServing(url)) probes.push(this.#probe(url));
    }
    await Promise.all(probes);
    const isHolding = (url: string): boolean => this.#results.get(url)?.kind === 'holding';
    return [...urls.filter((url) => !isHolding(url)), ...urls.filter(isHolding)];
  }

  close(): void {
    this.#pool.close();
  }

  #isServing(url: string): boolean {
    const result = this.#results.get(url);
    return result?.kind === 'serving' && result.connection.isAlive;
  }

  /** Probes a member and stores the result. Concurrent calls for the same URL share one probe. */
  #probe(url: string): Promise<void> {
    const probe =
      this.#pending.get(url) ??
      this.#sendProbe(url).then((result) => {
        this.#results.set(url, result);
        this.#pending.delete(url);
      });
    this.#pending.set(url, probe);
    return probe;
  }

  #sendProbe(url: string): Promise<ProbeResult> {
    const { clock } = this.#pool.options;
    const connection = this.#pool.acquire(url, true);
    return new Promise((resolve) => {
      const timeout = clock.setTimer(probeTimeoutMs, () => {
        resolve({ kind: 'holding', probedAt: clock.now() });
        connection.close('the probe timed out');
      });
      let text = '';
      const listener: ResponseListener = {
        onChunk({ body, isLast }) {
          text += body.toString();
          if (!isLast) return;
          timeout.cancel();
          const isHolding = parseMemberProbe(text)?.serves === false;
          resolve(
            isHolding
              ? { kind: 'holding', probedAt: clock.now() }
              : { kind: 'serving', connection },
          );
        },
        onAbort() {
          timeout.cancel();
          resolve({ kind: 'unreachable' });
        },
      };
      const head = `GET ${memberProbePath} HTTP/1.1\r\nhost: ${new URL(url).host}\r\n\r\n`;
      connection.send(listener, 'GET', head);
    });
  }
}
