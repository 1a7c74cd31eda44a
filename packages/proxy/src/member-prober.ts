// Finds out which members are holding client requests until their first quorum. A member does that
// only after it starts, and its exit closes all its connections. A "serving" result therefore stays
// valid for as long as the probe's connection stays open.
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
  /** Includes a member that does not respond, because a real etcd also holds the probe request. */
  | { readonly kind: 'holding'; readonly probedAt: number }
  /** The member is not marked here. The forwarded request fails too, and marks the endpoint. */
  | { readonly kind: 'unreachable' };

export class MemberProber {
  /** A separate pool, because the connections of forwarded requests close when their clients disconnect. */
  readonly #connections: ConnectionPool;
  readonly #results = new Map<string, ProbeResult>();
  readonly #pending = new Map<string, Promise<void>>();

  constructor(options: ConnectionPoolOptions) {
    this.#connections = new ConnectionPool(options);
  }

  /** Nearly always true, in which case a request can skip `sortServingFirst`. */
  areAllServing(urls: readonly string[]): boolean {
    return urls.every((url) => this.#isServing(url));
  }

  /**
   * Moves the members that are holding requests to the end of `urls`, and probes them again in the
   * background. Waits for probes of members whose state is unknown.
   */
  async sortServingFirst(urls: readonly string[]): Promise<readonly string[]> {
    const now = this.#connections.options.clock.now();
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
    this.#connections.close();
  }

  #isServing(url: string): boolean {
    const result = this.#results.get(url);
    return result?.kind === 'serving' && result.connection.isAlive;
  }

  /** Concurrent callers share one probe. */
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
    const { clock } = this.#connections.options;
    const connection = this.#connections.acquire(url, true);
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
