// The HTTP client that all sources share: a single request to check availability, and GET with
// retries to fetch data. (coreos-cloudinit 1.9.3, pkg/http_client.go)
import {
  TooLargeError,
  backoff,
  errorMessage,
  trustedCertificates,
  withoutPassword,
} from '@corral/kit';
import { sendHttpRequest } from '@corral/kit/http';
import type { HttpResponse, HttpOptions } from '@corral/kit/http';
import { CloudinitError } from '../read/errors.js';
import { limits } from '../read/limits.js';
import { proxyFromEnvironment } from './proxy.js';
import type { Dependencies } from './data-source.js';

export type Headers = Readonly<Record<string, string>>;

const timeoutMs = 10_000;

export class Fetcher {
  readonly #dependencies: Pick<Dependencies, 'clock' | 'log'>;
  readonly #http: HttpOptions;
  readonly #attemptsMax: number;

  constructor(dependencies: Pick<Dependencies, 'clock' | 'log' | 'environment' | 'fetchAttempts'>) {
    const { environment } = dependencies;
    this.#dependencies = dependencies;
    this.#attemptsMax = dependencies.fetchAttempts;
    this.#http = {
      dialMap: (host) => host,
      trusted: () => trustedCertificates(environment),
      proxyFor: proxyFromEnvironment(environment),
      words: { service: 'the service', proxySetting: 'HTTP_PROXY=' },
    };
  }

  /** Sends one GET request. Resolves to the reason why it failed, or to undefined if it succeeded. */
  async checkAvailability(
    url: string,
    signal: AbortSignal,
    headers: Headers = {},
  ): Promise<string | undefined> {
    try {
      const { status } = await this.#request(validateUrl(url), headers, limits.textBytes, signal);
      return isSuccess(status)
        ? undefined
        : `${withoutPassword(url)} returned HTTP status ${status}`;
    } catch (error) {
      // An oversized response still counts as available. Retrying would not help, and the actual
      // fetch will report the size limit.
      return findTooLargeError(error) === undefined ? errorMessage(error) : undefined;
    }
  }

  /**
   * Fetches the URL, retrying on network and server errors. Throws a CloudinitError: E_NOT_FOUND
   * for a 4xx response, and E_FETCH for any other failure.
   */
  async get(
    url: string,
    headers: Headers = {},
    bytesMax: number = limits.metadataBytes,
  ): Promise<Buffer> {
    const { clock, log } = this.#dependencies;
    const validUrl = validateUrl(url);
    const delays = backoff({ firstMs: 100, maxMs: 5_000 });
    for (let attempt = 1; attempt <= this.#attemptsMax; attempt += 1) {
      log(`Fetching data from ${withoutPassword(url)}. Attempt #${attempt}`);
      const response = await this.#request(validUrl, headers, bytesMax).catch((error: unknown) => {
        const cause = findTooLargeError(error);
        if (cause !== undefined) {
          throw new CloudinitError('E_FETCH', `${withoutPassword(url)}: ${cause.message}`, {
            cause,
          });
        }
        log(`Unable to fetch data: ${errorMessage(error)}`);
        return undefined;
      });
      const status = response?.status ?? 0;
      if (response !== undefined && isSuccess(status)) return response.body;
      if (status >= 400 && status < 500) {
        throw new CloudinitError('E_NOT_FOUND', `Not found. HTTP status code: ${status}`);
      }
      if (response !== undefined) log(`Server error. HTTP status code: ${status}`);
      const delayMs = delays.next();
      log(`Sleeping for ${delayMs < 1_000 ? `${delayMs}ms` : `${delayMs / 1_000}s`}...`);
      await clock.sleep(delayMs);
    }
    const message = `Unable to fetch data. Maximum retries reached: ${this.#attemptsMax}`;
    throw new CloudinitError('E_FETCH', `${message} (${withoutPassword(url)})`);
  }

  /** Like `get`, but resolves to an empty buffer for a 4xx response. */
  async getOrEmpty(url: string, headers: Headers = {}, bytesMax?: number): Promise<Buffer> {
    try {
      return await this.get(url, headers, bytesMax);
    } catch (error) {
      if (error instanceof CloudinitError && error.code === 'E_NOT_FOUND') return Buffer.alloc(0);
      throw error;
    }
  }

  async #request(
    url: string,
    headers: Headers,
    bytesMax: number,
    callerSignal?: AbortSignal,
  ): Promise<HttpResponse> {
    const timeoutController = new AbortController();
    const timeoutError = new Error(
      `${withoutPassword(url)} did not respond within ${timeoutMs / 1_000} seconds`,
    );
    const timer = this.#dependencies.clock.setTimer(timeoutMs, () =>
      timeoutController.abort(timeoutError),
    );
    const signal =
      callerSignal === undefined
        ? timeoutController.signal
        : AbortSignal.any([timeoutController.signal, callerSignal]);
    try {
      const allHeaders = { 'User-Agent': 'coreos-cloudinit', ...headers };
      return await sendHttpRequest(this.#http, {
        method: 'GET',
        url,
        headers: allHeaders,
        signal,
        bytesMax,
      });
    } catch (error) {
      throw timeoutController.signal.aborted ? timeoutError : error;
    } finally {
      timer.cancel();
    }
  }
}

function findTooLargeError(error: unknown): TooLargeError | undefined {
  return error instanceof Error && error.cause instanceof TooLargeError ? error.cause : undefined;
}

function isSuccess(status: number): boolean {
  return status >= 200 && status < 300;
}

/** Returns `url`. Throws a CloudinitError (E_FETCH) unless it is a valid http or https URL. */
function validateUrl(url: string): string {
  if (url === '') throw new CloudinitError('E_FETCH', 'URL is empty. Skipping.');
  if (/^https?:/i.test(url) && URL.canParse(url)) return url;
  const message = `URL ${withoutPassword(url)} does not have a valid HTTP scheme. Skipping.`;
  throw new CloudinitError('E_FETCH', message);
}
