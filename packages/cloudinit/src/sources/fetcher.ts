// The HTTP client that all sources share: a single request to check availability, and GET with
// retries to fetch data. (coreos-cloudinit 1.9.3, pkg/http_client.go)
import {
  TooLargeError,
  backoff,
  errorMessage,
  trustedCertificates,
  withoutPassword,
} from '@corral/kit';
import { httpExchange } from '@corral/kit/http';
import type { HttpAnswer, HttpOptions } from '@corral/kit/http';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';
import { proxyFrom } from './proxy.js';
import type { Surroundings } from './source.js';

export type Headers = Readonly<Record<string, string>>;

const timeoutMs = 10_000;

export class Fetcher {
  readonly #surroundings: Pick<Surroundings, 'clock' | 'log'>;
  readonly #http: HttpOptions;
  readonly #attemptsMax: number;

  constructor(surroundings: Pick<Surroundings, 'clock' | 'log' | 'environment' | 'fetchAttempts'>) {
    const { environment } = surroundings;
    this.#surroundings = surroundings;
    this.#attemptsMax = surroundings.fetchAttempts;
    this.#http = {
      dialMap: (host) => host,
      trusted: () => trustedCertificates(environment),
      proxyFor: proxyFrom(environment),
      words: { service: 'the service', proxySetting: 'HTTP_PROXY=' },
    };
  }

  /** Sends one GET request. Resolves to the reason why it failed, or to undefined if it succeeded. */
  async whyNot(
    url: string,
    signal: AbortSignal,
    headers: Headers = {},
  ): Promise<string | undefined> {
    try {
      const { status } = await this.#ask(checked(url), headers, limits.textBytes, signal);
      return isGood(status) ? undefined : `${withoutPassword(url)} returned HTTP status ${status}`;
    } catch (error) {
      // An oversized response means that the source is available. Waiting would not help, and
      // reading it will report the limit.
      return exceededLimit(error) === undefined ? errorMessage(error) : undefined;
    }
  }

  /** Throws a CloudinitError: E_NOT_FOUND for a 4xx response, and E_FETCH for any other failure. */
  async get(
    url: string,
    headers: Headers = {},
    bytesMax: number = limits.metadataBytes,
  ): Promise<Buffer> {
    const { clock, log } = this.#surroundings;
    const target = checked(url);
    const pauses = backoff({ firstMs: 100, maxMs: 5_000 });
    for (let attempt = 1; attempt <= this.#attemptsMax; attempt += 1) {
      log(`Fetching data from ${withoutPassword(url)}. Attempt #${attempt}`);
      const answer = await this.#ask(target, headers, bytesMax).catch((error: unknown) => {
        const cause = exceededLimit(error);
        if (cause !== undefined) {
          throw new CloudinitError('E_FETCH', `${withoutPassword(url)}: ${cause.message}`, {
            cause,
          });
        }
        log(`Unable to fetch data: ${errorMessage(error)}`);
        return undefined;
      });
      const status = answer?.status ?? 0;
      if (answer !== undefined && isGood(status)) return answer.body;
      if (status >= 400 && status < 500) {
        throw new CloudinitError('E_NOT_FOUND', `Not found. HTTP status code: ${status}`);
      }
      if (answer !== undefined) log(`Server error. HTTP status code: ${status}`);
      const pauseMs = pauses.next();
      log(`Sleeping for ${pauseMs < 1_000 ? `${pauseMs}ms` : `${pauseMs / 1_000}s`}...`);
      await clock.sleep(pauseMs);
    }
    const message = `Unable to fetch data. Maximum retries reached: ${this.#attemptsMax}`;
    throw new CloudinitError('E_FETCH', `${message} (${withoutPassword(url)})`);
  }

  /** Like `get`, but resolves to an empty buffer for a 4xx response. */
  async getIfThere(url: string, headers: Headers = {}, bytesMax?: number): Promise<Buffer> {
    try {
      return await this.get(url, headers, bytesMax);
    } catch (error) {
      if (error instanceof CloudinitError && error.code === 'E_NOT_FOUND') return Buffer.alloc(0);
      throw error;
    }
  }

  async #ask(
    url: string,
    headers: Headers,
    bytesMax: number,
    outer?: AbortSignal,
  ): Promise<HttpAnswer> {
    const late = new AbortController();
    const why = new Error(
      `${withoutPassword(url)} did not respond within ${timeoutMs / 1_000} seconds`,
    );
    const timer = this.#surroundings.clock.setTimer(timeoutMs, () => late.abort(why));
    const signal = outer === undefined ? late.signal : AbortSignal.any([late.signal, outer]);
    try {
      const all = { 'User-Agent': 'coreos-cloudinit', ...headers };
      return await httpExchange(this.#http, { method: 'GET', url, headers: all, signal, bytesMax });
    } catch (error) {
      throw late.signal.aborted ? why : error;
    } finally {
      timer.cancel();
    }
  }
}

function exceededLimit(error: unknown): TooLargeError | undefined {
  return error instanceof Error && error.cause instanceof TooLargeError ? error.cause : undefined;
}

function isGood(status: number): boolean {
  return status >= 200 && status < 300;
}

/** Returns `url`. Throws a CloudinitError (E_FETCH) unless it is a valid http or https URL. */
function checked(url: string): string {
  if (url === '') throw new CloudinitError('E_FETCH', 'URL is empty. Skipping.');
  if (/^https?:/i.test(url) && URL.canParse(url)) return url;
  const message = `URL ${withoutPassword(url)} does not have a valid HTTP scheme. Skipping.`;
  throw new CloudinitError('E_FETCH', message);
}
