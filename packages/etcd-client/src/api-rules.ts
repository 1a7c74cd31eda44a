// The differences between the APIs when a request finds its endpoint. From 3.4 on, etcd does not speak that of v2
// by default.
import { failures } from '@corral/etcd3';
import { parseError, parseJson } from './answers.js';
import type { Exchange, HttpAnswer } from './request.js';

export type ApiRules = {
  /** Why an endpoint that knows no path of the API lacks it, and the cure; undefined when it is no etcd. */
  readonly whyUnfit: (
    connections: Pick<Exchange, 'exchange'>,
    endpoint: string,
    signal?: AbortSignal,
  ) => Promise<string | undefined>;
  /** The server says by this answer that it did not take a write, so that it may be asked elsewhere. */
  readonly isUntaken: (answer: HttpAnswer) => boolean;
  /** This member never serves the call, and others do. */
  readonly isUnserved: (answer: HttpAnswer) => boolean;
};

const askTimeoutMs = 2_000;

/** Whether the server knows no such path, as it says itself; a missing key or lease is told in other words. */
export function isUnknownPath({ status, body }: Pick<HttpAnswer, 'status' | 'body'>): boolean {
  if (status !== 404) return false;
  // The v3 API has JSON for it from etcd 3.5 on.
  const message = parseJson(body)?.['message'];
  const words = typeof message === 'string' ? message : body;
  return /^(404 page not found|not found)$/i.test(words.trim());
}

export const v2Rules: ApiRules = {
  whyUnfit: whyWithoutV2,
  isUntaken: isUntakenByV2,
  isUnserved: () => false,
};

/** Why an etcd knows no path of the v2 API, and the cure; undefined when it is another server. */
export async function whyWithoutV2(
  connections: Pick<Exchange, 'exchange'>,
  endpoint: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const version = await versionOf(connections, endpoint, signal);
  return version === undefined ? undefined : withoutV2(version);
}

/** Undefined for versions that always have the v2 API. */
export function withoutV2(version: string): string | undefined {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 3) return undefined;
  const cure =
    major > 3 || minor > 5
      ? 'this version no longer has it: use 3.5 or older, started with --enable-v2'
      : 'start it with --enable-v2';
  return `etcd ${version} does not serve the v2 API; ${cure}`;
}

/**
 * Answers by which a server says that it did not take a write, so that it may be asked elsewhere:
 * a member without a leader, a member that drains (both code 300), a proxy without members. A bare
 * 503 is no such word: a gateway also says it when the connection broke after the write was sent.
 */
function isUntakenByV2(answer: HttpAnswer): boolean {
  if (answer.status !== 500 && answer.status !== 503) return false;
  const error = parseError(answer);
  if (error?.errorCode !== 300) return isProxyAlone(answer);
  const stopped = answer.status === 503 && error.cause === 'etcdserver: server stopped';
  return stopped || error.cause === 'etcdserver: no leader';
}

export const v3Rules: ApiRules = {
  async whyUnfit(connections, endpoint, signal) {
    const version = await versionOf(connections, endpoint, signal);
    return version === undefined || !version.startsWith('2.')
      ? undefined
      : 'it does not serve the v3 API: start it with --enable-v3. For a cluster that ' +
          'Corral started, run: corral stop && corral up --enable-v3  (this keeps its data; ' +
          'in the test library, set enableV3)';
  },
  isUntaken: isUntakenByV3,
  // 400 from etcd 3.6 on, 503 before.
  isUnserved: ({ status, body }) =>
    status >= 400 && parseJson(body)?.['message'] === failures.notForLearners.message,
};

/**
 * A member that cannot take the write yet (400 from etcd 3.6 on, 503 before) or knows of no leader, or a proxy
 * without members.
 */
function isUntakenByV3(answer: HttpAnswer): boolean {
  if (answer.status !== 503 && answer.status !== 400) return false;
  const message = parseJson(answer.body)?.['message'];
  const isJudged = /^etcdserver: (not capable|no leader)/.test(String(message));
  return isJudged || isProxyAlone(answer);
}

/** As `GET /version` names it; undefined when that is no answer of an etcd. */
async function versionOf(
  connections: Pick<Exchange, 'exchange'>,
  endpoint: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const request = { method: 'GET', path: '/version', timeoutMs: askTimeoutMs, signal } as const;
  const asked = await connections.exchange(endpoint, request);
  const version = asked.ok ? parseJson(asked.answer.body)?.['etcdserver'] : undefined;
  return typeof version === 'string' ? version : undefined;
}

/** The words of a proxy that knows no member. */
function isProxyAlone({ body }: HttpAnswer): boolean {
  const message = parseJson(body)?.['message'];
  return typeof message === 'string' && /^(http)?proxy: zero endpoints/.test(message);
}
