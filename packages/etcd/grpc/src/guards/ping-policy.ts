// Limits how often a client may ping, using the rules of grpc-go (http2_server.go). A client that
// pings too often is therefore disconnected just as it would be by etcd.

/** The number of too-frequent pings that are tolerated. The count resets when the server sends on a stream. */
const strikesMax = 2;
/**
 * The minimum interval between pings while no call is in progress. It is long because an idle
 * client has no reason to check the connection.
 */
const idleIntervalMs = 2 * 60 * 60 * 1_000;

export class PingPolicy {
  readonly #intervalMs: number;
  #lastPingAt = -Infinity;
  #strikes = 0;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /**
   * Records a ping, and returns false if there have been too many. `hasSentToStream` says whether
   * the server has sent on any stream since the previous ping.
   */
  allows(now: number, hasSentToStream: boolean, hasCalls: boolean): boolean {
    const isTooSoon = now < this.#lastPingAt + (hasCalls ? this.#intervalMs : idleIntervalMs);
    this.#lastPingAt = now;
    if (hasSentToStream) this.#strikes = 0;
    else if (isTooSoon) this.#strikes += 1;
    return this.#strikes <= strikesMax;
  }
}
