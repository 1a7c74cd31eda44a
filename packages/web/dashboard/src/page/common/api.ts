// The browser's client for the dashboard API. Paths are relative, because the access token is part
// of the page's URL.
import type { Remedy } from '@corral/kit/page';
import type { ErrorResponse } from '../../server/api-types.js';
import { clusterState } from './state.js';

/** An error response from the API, with a message for the user. */
export class ApiError extends Error {
  readonly id: string;
  readonly remedies: readonly Remedy[];

  constructor({ id, message, remedies }: ErrorResponse) {
    super(message);
    this.id = id;
    this.remedies = remedies;
  }
}

/**
 * The error for an unreachable server. The dashboard server exits with its cluster, so the cluster
 * is assumed to be gone.
 */
export function clusterGoneError(): ApiError {
  const name = clusterState.value?.status.name ?? 'default';
  return new ApiError({
    id: 'E_KEEPER_GONE',
    message: 'The cluster is not responding: it was stopped or removed.',
    remedies: ['corral ls', `corral start ${name}`],
  });
}

/** The daemon accepts the page's connections, so a request hangs while the daemon is suspended. */
export const responseTimeoutMs = 10_000;

export function noResponseError(): ApiError {
  return new ApiError({
    id: 'E_TIMEOUT',
    message: 'The cluster is not responding: its daemon may be suspended or overloaded.',
    remedies: ['corral ls'],
  });
}

/**
 * Sends a request and returns the JSON response. Rejects with an `ApiError`, or with the signal's
 * reason if it is aborted.
 */
export async function callApi<T>(
  path: string,
  { method = 'GET', body, signal }: CallOptions = {},
): Promise<T> {
  let response: Response;
  try {
    response = await fetch(path, {
      method,
      signal: signal ?? null,
      ...(body === undefined
        ? {}
        : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
    });
  } catch {
    signal?.throwIfAborted();
    throw clusterGoneError();
  }
  const result = (await response.json()) as unknown;
  if (!response.ok) throw new ApiError(result as ErrorResponse);
  return result as T;
}

type CallOptions = {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: unknown;
  readonly signal?: AbortSignal;
};
