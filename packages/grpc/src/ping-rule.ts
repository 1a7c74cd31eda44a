// How often a client may ask whether the connection lives, counted as servers of Go do: a program that pings too
// often loses its calls here as it would there. (grpc-go, http2_server.go)

/** That many early pings are forgiven, until the server sends something to a call. */
const strikesMax = 2;
/** Without calls there is nothing whose connection would matter. */
const idleIntervalMs = 2 * 60 * 60 * 1_000;

export class PingRule {
  readonly #intervalMs: number;
  #lastAt = -Infinity;
  #strikes = 0;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** A ping has come. `hasSentToStream`: a call got something since the last one. False: there were too many. */
  allows(now: number, hasAnswered: boolean, hasCalls: boolean): boolean {
    const isEarly = now < this.#lastAt + (hasCalls ? this.#intervalMs : idleIntervalMs);
    this.#lastAt = now;
    if (hasAnswered) this.#strikes = 0;
    else if (isEarly) this.#strikes += 1;
    return this.#strikes <= strikesMax;
  }
}
