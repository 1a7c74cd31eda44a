// Requests that etcd takes for something else than their sender means: a body that is no form by its
// type, which stores the empty string; a parameter that does not exist, which compares nothing.
import { nearestName, pathForLog } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { IncomingMessage } from 'node:http';
import { keyParamNames } from './keys-params.js';
import type { ApiError } from './reply.js';

/** What an answer depends on beside path and query; a request of Node's server is one. */
export type KeyRequest = Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'socket'>;

/** Between two lines of the log about the same: programs repeat their mistakes. */
const silenceMs = 60_000;
/** Longer names are like none of ours. */
const nameLengthMax = 32;
/** Names that are compared with ours: a form of 10 MiB may hold millions, and each takes its time. */
const comparedMax = 32;

export type DoubtsOptions = {
  /** Refuse them (-strict-requests); else they are logged and taken as etcd takes them. */
  readonly strict: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
};

export class Doubts {
  readonly #options: DoubtsOptions;
  readonly #toldAt = new Map<number, number>();

  constructor(options: DoubtsOptions) {
    this.#options = options;
  }

  /** The refusal of a body that was not read because of its type. */
  ofBody(request: KeyRequest): ApiError | undefined {
    const type = request.headers['content-type'] ?? '';
    const cause = `a body of type "${type}" is ignored: send it as application/x-www-form-urlencoded`;
    return this.#judge(request, { code: 210, cause, index: 0, status: 415 });
  }

  /** The refusal of the first parameter that does not exist. */
  ofNames(request: KeyRequest, names: Iterable<string>): ApiError | undefined {
    let compared = 0;
    for (const name of names) {
      if (keyParamNames.has(name)) continue;
      compared += 1;
      if (compared > comparedMax) break;
      const near = name.length > nameLengthMax ? undefined : nearestName(name, [...keyParamNames]);
      // What is like no parameter may be a part of a value that was not escaped: it is not logged.
      if (near === undefined && !this.#options.strict) continue;
      const hint = near === undefined ? '' : `; did you mean "${near}"?`;
      const cause = `unknown parameter "${name}"${hint}`;
      return this.#judge(request, { code: 209, cause, index: 0 });
    }
    return undefined;
  }

  #judge(request: KeyRequest, error: ApiError): ApiError | undefined {
    const { strict, clock, logger } = this.#options;
    if (strict) return error;
    const now = clock.now();
    if (now - (this.#toldAt.get(error.code) ?? -Infinity) < silenceMs) return undefined;
    this.#toldAt.set(error.code, now);
    logger.warn('part of a request was ignored; use -strict-requests to reject such requests', {
      path: pathForLog(request.url),
      why: error.cause,
    });
    return undefined;
  }
}
