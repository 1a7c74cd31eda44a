// Enforces the optional request limits (-limit-*). An operator can use them to be stricter than
// etcd. Each defaults to 0, which means no limit.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Backend } from '../../../member/common/backend.js';
import { sendApiError, sendMessage } from './responses.js';
import type { ApiError } from './responses.js';
import type { RequestLimits } from '../../../config/limits.js';

function exceedsLimit(value: number, limit: number): boolean {
  return limit > 0 && value > limit;
}

/** Sends an error response and returns true if the URL is too long or there are too many headers. */
export function rejectOversizedHead(
  limits: RequestLimits,
  backend: Backend,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const { url = '', rawHeaders, method } = request;
  let error: ApiError | undefined;
  if (exceedsLimit(url.length, limits.urlBytes)) {
    error = tooLargeError(414, `the URL is longer than ${limits.urlBytes} bytes`);
  } else if (exceedsLimit(rawHeaders.length / 2, limits.headers)) {
    error = tooLargeError(431, `there are more than ${limits.headers} headers`);
  }
  if (error === undefined) return false;
  // Close the connection rather than wait for the body.
  response.shouldKeepAlive = false;
  if (url.startsWith('/v2/keys')) sendApiError(response, backend, error, method === 'HEAD');
  else sendMessage(response, undefined, error.status ?? 400, error.cause);
  return true;
}

/** Returns an error if the key or value exceeds a limit. `key` starts with a slash or is empty. */
export function checkKeyLimits(
  limits: RequestLimits,
  key: string,
  value: string,
): ApiError | undefined {
  const { keyBytes, keyDepth, valueBytes } = limits;
  if (keyBytes > 0 && Buffer.byteLength(key) > keyBytes) {
    return tooLargeError(414, `the key is longer than ${keyBytes} bytes`);
  }
  if (keyDepth > 0 && key.split('/').length - 1 > keyDepth) {
    return tooLargeError(414, `the key has more than ${keyDepth} segments`);
  }
  if (valueBytes > 0 && Buffer.byteLength(value) > valueBytes) {
    return tooLargeError(413, `the value is larger than ${valueBytes} bytes`);
  }
  return undefined;
}

/**
 * Builds the error for an exceeded limit, with etcd's code for an unacceptable parameter (209,
 * "Invalid field").
 */
export function tooLargeError(status: 413 | 414 | 431, cause: string): ApiError {
  return { code: 209, cause, index: 0, status };
}
