// Limits how often a client may ping, with the same rules as Go's servers. A program that pings too
// often therefore loses its calls here just as it would there (grpc-go, http2_server.go).

/** The number of too-frequent pings that are tolerated. The count resets when the server sends on a stream. */
const strikesMax = 2;
/** The minimum interval while there are no calls, when a client has no reason to check the connection. */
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
