// The rules by which a client decides whether to try another endpoint. The v2 and v3 APIs each have
// their own. The rules also explain why a server lacks an API. For example, etcd 3.4 and later do
// not serve v2 by default.
import { failures } from '@corral/v3-protocol';
import { parseError, parseJson } from './responses.js';
import type { Transport, HttpResponse } from './http-transport.js';

export type FailoverRules = {
  /**
   * Called when an endpoint responds that it does not know the request path. Returns a message that
   * tells the user how to enable this API, or undefined if a missing API is not the cause.
   */
  readonly explainMissingApi: (
    transport: Pick<Transport, 'exchange'>,
    endpoint: string,
    signal?: AbortSignal,
  ) => Promise<string | undefined>;
  /**
   * Whether the response proves that the server did not accept a write, which can then be retried
   * on another endpoint.
   */
  readonly isSafeToRetry: (response: HttpResponse) => boolean;
  /** Whether the response says that this member cannot serve the request, for example because it is a learner. */
  readonly isUnsupportedByMember: (response: HttpResponse) => boolean;
};

const versionTimeoutMs = 2_000;

/**
 * Whether the response is the server's 404 for an unknown path. The 404 for a missing key or lease
 * has a different message.
 */
export function isUnknownPath({ status, body }: Pick<HttpResponse, 'status' | 'body'>): boolean {
  if (status !== 404) return false;
  // Since etcd 3.5, the v3 API wraps the message in JSON.
  const message = parseJson(body)?.['message'];
  const text = typeof message === 'string' ? message : body;
  return /^(404 page not found|not found)$/i.test(text.trim());
}

export const v2Rules: FailoverRules = {
  explainMissingApi: explainMissingV2,
  isSafeToRetry: isSafeToRetryV2,
  isUnsupportedByMember: () => false,
};

/**
 * Explains why the etcd at `endpoint` does not serve the v2 API, and how to fix that. Resolves to
 * undefined if the server is not etcd 3 or later.
 */
export async function explainMissingV2(
  transport: Pick<Transport, 'exchange'>,
  endpoint: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const version = await fetchVersion(transport, endpoint, signal);
  return version === undefined ? undefined : describeMissingV2(version);
}

/**
 * Tells the user how to get the v2 API from this etcd version. Returns undefined for etcd 2 and
 * older, which always serve it.
 */
export function describeMissingV2(version: string): string | undefined {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 3) return undefined;
  const remedy =
    major > 3 || minor > 5
      ? 'this version no longer has it: use 3.5 or older, started with --enable-v2'
      : 'start it with --enable-v2';
  return `etcd ${version} does not serve the v2 API; ${remedy}`;
}

/**
 * Whether the response proves that the server did not accept a write, so that it can be retried on
 * another endpoint. There are two such responses:
 * - Error code 300 from a member that has no leader or is shutting down.
 * - The error of a proxy that knows no members.
 *
 * Status 503 alone is not enough. A gateway also returns it if the connection breaks after the
 * write was forwarded.
 */
function isSafeToRetryV2(response: HttpResponse): boolean {
  if (response.status !== 500 && response.status !== 503) return false;
  const error = parseError(response);
  if (error?.errorCode !== 300) return isProxyWithoutEndpoints(response);
  const stopped = response.status === 503 && error.cause === 'etcdserver: server stopped';
  return stopped || error.cause === 'etcdserver: no leader';
}

export const v3Rules: FailoverRules = {
  async explainMissingApi(transport, endpoint, signal) {
    const version = await fetchVersion(transport, endpoint, signal);
    return version === undefined || !version.startsWith('2.')
      ? undefined
      : 'it does not serve the v3 API: start it with --enable-v3. For a cluster that ' +
          'Corral started, run: corral stop && corral up --enable-v3  (this keeps its data; ' +
          'in the test library, set enableV3)';
  },
  isSafeToRetry: isSafeToRetryV3,
  // A learner rejects such requests with status 400 since etcd 3.6, and with 503 in older versions.
  isUnsupportedByMember: ({ status, body }) =>
    status >= 400 && parseJson(body)?.['message'] === failures.notForLearners.message,
};

/**
 * Whether the response proves that the server did not accept a write. Such responses come from a
 * member that is not ready yet ("not capable", status 400 since etcd 3.6 and 503 before), a member
 * without a leader, and a proxy without members.
 */
function isSafeToRetryV3(response: HttpResponse): boolean {
  if (response.status !== 503 && response.status !== 400) return false;
  const message = parseJson(response.body)?.['message'];
  const isRejectedUpFront = /^etcdserver: (not capable|no leader)/.test(String(message));
  return isRejectedUpFront || isProxyWithoutEndpoints(response);
}

/** Returns the version that `GET /version` reports, or undefined if no etcd responded. */
async function fetchVersion(
  transport: Pick<Transport, 'exchange'>,
  endpoint: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const request = { method: 'GET', path: '/version', timeoutMs: versionTimeoutMs, signal } as const;
  const result = await transport.exchange(endpoint, request);
  const version = result.ok ? parseJson(result.answer.body)?.['etcdserver'] : undefined;
  return typeof version === 'string' ? version : undefined;
}

/** Whether the response is the error of a proxy that knows no members. */
function isProxyWithoutEndpoints({ body }: HttpResponse): boolean {
  const message = parseJson(body)?.['message'];
  return typeof message === 'string' && /^(http)?proxy: zero endpoints/.test(message);
}
