// Detects two client mistakes that etcd silently ignores:
// - A body with a non-form content type, which stores an empty value.
// - A misspelled parameter, which can make a conditional write unconditional.
import { nearestName, pathForLog } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { IncomingMessage } from 'node:http';
import { keyParamNames } from './keys-params.js';
import type { ApiError } from '../http/responses.js';

/**
 * The parts of a request that a response depends on, besides path and query. `IncomingMessage`
 * satisfies this type.
 */
export type KeyRequest = Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'socket'>;

/** The minimum time between two warnings of the same kind. Without it, a faulty client would flood the log. */
const logIntervalMs = 60_000;
/** Longer parameter names are not checked for typos, because no known name is nearly that long. */
const nameLengthMax = 32;
/**
 * Limit on the unknown names that are checked for typos. A 10 MiB form can hold millions, and each
 * check is slow.
 */
const comparedNamesMax = 32;

type RequestLinterOptions = {
  /** Whether to reject suspicious requests (-strict-requests). Otherwise they are logged and handled as in etcd. */
  readonly strict: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
};

export class RequestLinter {
  readonly #options: RequestLinterOptions;
  readonly #lastLoggedAt = new Map<number, number>();

  constructor(options: RequestLinterOptions) {
    this.#options = options;
  }

  /** Reports a body that is ignored because of its content type. Returns an error in strict mode. */
  reportIgnoredBody(request: KeyRequest): ApiError | undefined {
    const type = request.headers['content-type'] ?? '';
    const cause = `a body of type "${type}" is ignored: send it as application/x-www-form-urlencoded`;
    return this.#rejectOrLog(request, { code: 210, cause, index: 0, status: 415 });
  }

  /**
   * Reports the first unknown parameter. In strict mode, returns an error. Otherwise only names
   * that look like a typo of a known parameter are reported, in the log.
   */
  checkParamNames(request: KeyRequest, names: Iterable<string>): ApiError | undefined {
    let comparedCount = 0;
    for (const name of names) {
      if (keyParamNames.has(name)) continue;
      comparedCount += 1;
      if (comparedCount > comparedNamesMax) break;
      const suggestion =
        name.length > nameLengthMax ? undefined : nearestName(name, [...keyParamNames]);
      // A name that resembles no parameter may be part of an unescaped value, so do not log it.
      if (suggestion === undefined && !this.#options.strict) continue;
      const hint = suggestion === undefined ? '' : `; did you mean "${suggestion}"?`;
      const cause = `unknown parameter "${name}"${hint}`;
      return this.#rejectOrLog(request, { code: 209, cause, index: 0 });
    }
    return undefined;
  }

  #rejectOrLog(request: KeyRequest, error: ApiError): ApiError | undefined {
    const { strict, clock, logger } = this.#options;
    if (strict) return error;
    const now = clock.now();
    if (now - (this.#lastLoggedAt.get(error.code) ?? -Infinity) < logIntervalMs) return undefined;
    this.#lastLoggedAt.set(error.code, now);
    logger.warn('part of a request was ignored; use -strict-requests to reject such requests', {
      path: pathForLog(request.url),
      why: error.cause,
    });
    return undefined;
  }
}
