// Probes members so that the proxy can avoid those that are not serving. A newly started member
// holds (delays) client requests until it first reaches a quorum. It holds them again only after a
// restart, and a restart closes its connections. A "serving" result therefore stays valid while the
// probe's connection is open. A member that freezes keeps its connections, so a request that gets no
// response causes another probe.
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
   * real etcd in that state delays the probe too, and so does a frozen member.
   */
  | { readonly kind: 'holding'; readonly probedAt: number }
  /** The probe failed. The endpoint is marked as failed later, when a forwarded request fails too. */
  | { readonly kind: 'unreachable' };

export type MemberProberOptions = Pick<
  ConnectionPoolOptions,
  'clock' | 'dialling' | 'onMemberDisconnect'
> & {
  /** Called when a member that was serving does not respond to a probe in time. */
  readonly onUnresponsive: (url: string) => void;
};

export class MemberProber {
  readonly #onUnresponsive: (url: string) => void;
  /** Probes use their own pool, because a forwarded request's connection is closed when its client disconnects. */
  readonly #pool: ConnectionPool;
  readonly #results = new Map<string, ProbeResult>();
  readonly #pending = new Map<string, Promise<void>>();
  readonly #busyConnections = new Set<MemberConnection>();

  constructor(options: MemberProberOptions) {
    this.#onUnresponsive = options.onUnresponsive;
    // Only the probe's own timeout applies. A shorter one would make a silent member "unreachable",
    // and every request would then wait for another probe.
    const timeouts = { dialTimeoutMs: 0, writeTimeoutMs: 0, readTimeoutMs: 0 };
    this.#pool = new ConnectionPool({ ...options, ...timeouts });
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

  /** Keeps a probe connection open to each of `urls`, so that even an idle proxy notices a member's exit. */
  connect(urls: readonly string[]): void {
    for (const url of urls) if (!this.#isServing(url)) void this.#probe(url);
  }

  /**
   * Probes a member again after a request got no response. The request alone proves nothing, because
   * its client may have been impatient. The member keeps receiving requests until the probe fails.
   */
  recheck(url: string): void {
    if (this.#isServing(url)) void this.#probe(url);
  }

  close(): void {
    this.#pool.close();
    for (const connection of this.#busyConnections) connection.close('this proxy is shutting down');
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
    this.#busyConnections.add(connection);
    return new Promise<ProbeResult>((resolve) => {
      const timeout = clock.setTimer(probeTimeoutMs, () => {
        if (this.#isServing(url)) this.#onUnresponsive(url);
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
    }).finally(() => this.#busyConnections.delete(connection));
  }
}
