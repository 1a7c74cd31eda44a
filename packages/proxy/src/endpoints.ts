// Chooses the member for each request, without doing any I/O. The order rotates so that members
// share the load. A failed endpoint is skipped for a while, even if the list is refreshed in the
// meantime.

type Endpoint = { readonly url: string; unavailableUntil: number };

export class EndpointBalancer {
  readonly #failureWaitMs: number;
  #list: Endpoint[] = [];
  #rotation = 0;

  constructor(failureWaitMs: number) {
    this.#failureWaitMs = failureWaitMs;
  }

  get size(): number {
    return this.#list.length;
  }

  /**
   * Replaces the endpoints with the members' client URLs, unless `urls` is empty. Returns the
   * number of endpoints.
   */
  refresh(urls: readonly string[]): number {
    if (urls.length === 0) return this.#list.length;
    const existing = new Map(this.#list.map((endpoint) => [endpoint.url, endpoint]));
    this.#list = [...new Set(urls)].map((url) => existing.get(url) ?? { url, unavailableUntil: 0 });
    return this.#list.length;
  }

  /**
   * Returns the endpoints to try at `now` (monotonic ms). The list starts with `preferred` if that
   * is available, and otherwise with the next in the rotation.
   */
  available(now: number, preferred?: string): readonly string[] {
    const urls = this.#list
      .filter((endpoint) => endpoint.unavailableUntil <= now)
      .map((endpoint) => endpoint.url);
    if (urls.length === 0) return urls;
    let start = preferred === undefined ? -1 : urls.indexOf(preferred);
    if (start < 0) start = this.#rotation = (this.#rotation + 1) % urls.length;
    return [...urls.slice(start), ...urls.slice(0, start)];
  }

  /** Returns the available endpoints for display, without advancing the rotation. */
  list(now: number): readonly string[] {
    return this.#list
      .filter((endpoint) => endpoint.unavailableUntil <= now)
      .map((endpoint) => endpoint.url);
  }

  markFailed(url: string, now: number): void {
    const endpoint = this.#list.find((candidate) => candidate.url === url);
    if (endpoint !== undefined) endpoint.unavailableUntil = now + this.#failureWaitMs;
  }
}
