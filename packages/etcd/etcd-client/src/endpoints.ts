// The order in which endpoints are tried. The last endpoint that responded stays first, and one
// that failed moves to the end of the list.

/** The default endpoints of etcd's own clients. */
export const defaultEndpoints = 'http://127.0.0.1:2379,http://127.0.0.1:4001';

/** Parses a comma-separated list of URLs. The scheme defaults to `http://`. */
export function parseEndpointList(text: string): readonly string[] {
  return text
    .split(',')
    .map((url) => url.trim())
    .filter((url) => url !== '')
    .map((url) => (url.includes('://') ? url : `http://${url}`));
}

export class EndpointList {
  #urls: string[];

  constructor(urls: readonly string[]) {
    this.#urls = [...new Set(urls.map(trimTrailingSlashes))];
  }

  list(): readonly string[] {
    return this.#urls;
  }

  /** Records a failure. If `url` is the preferred endpoint, it moves to the end. */
  failed(url: string): void {
    if (this.#urls[0] !== url) return;
    this.#urls = [...this.#urls.slice(1), url];
  }

  /** Records a successful response, which makes `url` the preferred endpoint. */
  answered(url: string): void {
    if (this.#urls[0] === url || !this.#urls.includes(url)) return;
    this.#urls = [url, ...this.#urls.filter((other) => other !== url)];
  }

  replace(urls: readonly string[]): void {
    const newUrls = [...new Set(urls.map(trimTrailingSlashes))];
    const retainedUrls = this.#urls.filter((url) => newUrls.includes(url));
    this.#urls = [...retainedUrls, ...newUrls.filter((url) => !retainedUrls.includes(url))];
  }
}

function trimTrailingSlashes(url: string): string {
  return url.replace(/\/+$/, '');
}
