// The browser's client for the dashboard API. Paths are relative, because the access token is part
// of the page's URL.
import type { Remedy } from '@corral/kit/page';
import type { Refusal } from '../../server/wire.js';
import { standing } from './state.js';

/** An error response from the API. The message is written for the user. */
export class Refused extends Error {
  readonly id: string;
  readonly remedies: readonly Remedy[];

  constructor({ id, message, remedies }: Refusal) {
    super(message);
    this.id = id;
    this.remedies = remedies;
  }
}

/**
 * The error for an unreachable server. The dashboard server exits with its cluster, so the cluster
 * is assumed to be gone.
 */
export function gone(): Refused {
  const name = standing.value?.status.name ?? 'default';
  return new Refused({
    id: 'E_KEEPER_GONE',
    message: 'The cluster is not responding: it was stopped or removed.',
    remedies: ['corral ls', `corral start ${name}`],
  });
}

/**
 * Sends a request and returns the JSON response. Rejects with an `ApiError`, or with the signal's
 * reason if it is aborted.
 */
export async function ask<T>(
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
    throw gone();
  }
  const result = (await response.json()) as unknown;
  if (!response.ok) throw new Refused(result as Refusal);
  return result as T;
}

type CallOptions = {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: unknown;
  readonly signal?: AbortSignal;
};
