// Probes members so that the proxy can avoid those that are not serving. A newly started member
// holds (delays) client requests until it first reaches a quorum. It holds them again only after a
// restart, and a restart closes its connections. A "serving" result therefore stays valid while the
// probe's connection is open. A member that freezes keeps its connections, so a request that gets no
// response causes another probe.
//
// A member with a bad disk asks to be avoided. It closes the probe's connection when that starts or
// ends, so an "avoided" result stays valid in the same way.
import { closeOnChangeHeader, memberProbePath, parseMemberProbe } from '@corral/kit';
import { ConnectionPool } from './connection-pool.js';
import type {
  ResponseListener,
  MemberConnection,
  ConnectionPoolOptions,
} from './connection-pool.js';

const probeTimeoutMs = 1_000;
/**
 * How long a probe that has timed out stays pending, so that an overloaded member gets no further probes
 * and connections. Beyond this, TCP's retransmission backoff would delay noticing that a link works again.
 */
const lateResponseTimeoutMs = 4_000;
/** The interval between probes of a member that is not serving. */
const probeIntervalMs = 500;

type ProbeResult =
  | { readonly kind: 'serving'; readonly connection: MemberConnection }
  /** The member responds, but cannot save writes. */
  | { readonly kind: 'avoided'; readonly connection: MemberConnection }
  /**
   * The member delays client requests until it has a quorum. A probe timeout also counts, because a
   * real etcd in that state delays the probe too, and so does a frozen member.
   */
  | { readonly kind: 'holding'; readonly probedAt: number }
  /** The probe failed. The endpoint is marked as failed later, when a forwarded request fails too. */
  | { readonly kind: 'unreachable' };

/**
 * The order in which members are tried. An unreachable member fails at once, and an avoided one
 * responds with its error, whereas a holding one makes the client wait.
 */
const ranks: Readonly<Record<ProbeResult['kind'], number>> = {
  serving: 0,
  unreachable: 0,
  avoided: 1,
  holding: 2,
};

type MemberProberOptions = Pick<
  ConnectionPoolOptions,
  'clock' | 'dialling' | 'onMemberDisconnect'
> & {
  /** Called when a member that was serving does not respond to a probe in time. */
  readonly onUnresponsive: (url: string) => void;
  /** Called when a member starts to ask to be avoided. */
  readonly onAvoided: (url: string) => void;
};

export class MemberProber {
  readonly #options: MemberProberOptions;
  /** Probes use their own pool, because a forwarded request's connection is closed when its client disconnects. */
  readonly #pool: ConnectionPool;
  readonly #results = new Map<string, ProbeResult>();
  readonly #pending = new Map<string, Promise<void>>();
  /** The members that still owe the response to a probe that has timed out. */
  readonly #overdueUrls = new Set<string>();
  readonly #busyConnections = new Set<MemberConnection>();
  readonly #streams = new Set<{ readonly url: string; readonly close: () => void }>();

  constructor(options: MemberProberOptions) {
    this.#options = options;
    // Disable the pool's timeouts, so that only the probe's own timeout applies. A shorter timeout would mark a
    // silent member as "unreachable", and every request would then wait for another probe.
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
   * Returns `urls` with the avoided members and those that are holding requests moved to the end.
   * Members whose state is unknown are probed before this returns. Members that are holding
   * requests are probed again in the background.
   */
  async sortServingFirst(urls: readonly string[]): Promise<readonly string[]> {
    const now = this.#pool.options.clock.now();
    const probes: Promise<void>[] = [];
    for (const url of urls) {
      const result = this.#results.get(url);
      if (result?.kind === 'holding') {
        if (now - result.probedAt >= probeIntervalMs) void this.#probe(url);
      } else if (!this.#isKnown(url)) probes.push(this.#probe(url));
    }
    await Promise.all(probes);
    const rank = (url: string): number => ranks[this.#results.get(url)?.kind ?? 'unreachable'];
    return urls.toSorted((a, b) => rank(a) - rank(b));
  }

  /** Keeps a probe connection open to each of `urls`, so that even an idle proxy notices a member's exit. */
  connect(urls: readonly string[]): void {
    for (const url of urls) if (!this.#isKnown(url)) void this.#probe(url);
    this.#closeAvoidedStreams();
  }

  /**
   * Registers a tunnel or a long poll, whose client would otherwise stay with its member forever.
   * `close` is called when that member is avoided and another one is serving. Returns a function
   * that unregisters the stream.
   */
  registerStream(url: string, close: () => void): () => void {
    const stream = { url, close };
    this.#streams.add(stream);
    return () => void this.#streams.delete(stream);
  }

  /**
   * Probes a member again after a request got no response. The request alone proves nothing, because
   * its client may have been impatient. The member keeps receiving requests until the probe fails.
   */
  recheck(url: string): void {
    if (this.#isKnown(url)) void this.#probe(url);
  }

  close(): void {
    this.#pool.close();
    for (const connection of this.#busyConnections) connection.close('this proxy is shutting down');
  }

  #isServing(url: string): boolean {
    const result = this.#results.get(url);
    return result?.kind === 'serving' && result.connection.isAlive;
  }

  /** Whether the result of the last probe is still valid. */
  #isKnown(url: string): boolean {
    const result = this.#results.get(url);
    return result !== undefined && 'connection' in result && result.connection.isAlive;
  }

  #isAvoided(url: string): boolean {
    return this.#results.get(url)?.kind === 'avoided' && this.#isKnown(url);
  }

  #closeAvoidedStreams(): void {
    const urls = [...this.#results.keys()];
    const avoidedUrls = urls.filter((url) => this.#isAvoided(url));
    if (avoidedUrls.length === 0 || !urls.some((url) => this.#isServing(url))) return;
    for (const stream of this.#streams) {
      if (!avoidedUrls.includes(stream.url)) continue;
      this.#streams.delete(stream);
      stream.close();
    }
  }

  /** Probes a member and stores the result. Concurrent calls for the same URL share one probe. */
  #probe(url: string): Promise<void> {
    if (this.#overdueUrls.has(url)) return Promise.resolve();
    const probe =
      this.#pending.get(url) ??
      this.#sendProbe(url).then((result) => {
        if (result.kind === 'avoided' && this.#results.get(url)?.kind !== 'avoided')
          this.#options.onAvoided(url);
        this.#results.set(url, result);
        this.#pending.delete(url);
        this.#closeAvoidedStreams();
      });
    this.#pending.set(url, probe);
    return probe;
  }

  #sendProbe(url: string): Promise<ProbeResult> {
    const { clock } = this.#pool.options;
    const connection = this.#pool.acquire(url, true);
    this.#busyConnections.add(connection);
    return new Promise<ProbeResult>((resolve) => {
      let timeout = clock.setTimer(probeTimeoutMs, () => {
        if (this.#isServing(url)) this.#options.onUnresponsive(url);
        this.#overdueUrls.add(url);
        resolve({ kind: 'holding', probedAt: clock.now() });
        timeout = clock.setTimer(lateResponseTimeoutMs, () =>
          connection.close('the probe timed out'),
        );
      });
      const finish = (): void => {
        timeout.cancel();
        this.#overdueUrls.delete(url);
        this.#busyConnections.delete(connection);
      };
      let text = '';
      const listener: ResponseListener = {
        onChunk({ body, isLast }) {
          text += body.toString();
          if (!isLast) return;
          finish();
          const probe = parseMemberProbe(text);
          if (probe?.serves === false) resolve({ kind: 'holding', probedAt: clock.now() });
          else resolve({ kind: probe?.shouldAvoid === true ? 'avoided' : 'serving', connection });
        },
        onAbort() {
          finish();
          resolve({ kind: 'unreachable' });
        },
      };
      const headers = `host: ${new URL(url).host}\r\n${closeOnChangeHeader}: true\r\n`;
      connection.send(listener, 'GET', `GET ${memberProbePath} HTTP/1.1\r\n${headers}\r\n`);
    });
  }
}
