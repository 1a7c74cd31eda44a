// How the page speaks with its server. Paths are relative: the token is part of the page's own address.
import type { Remedy } from '@corral/kit/page';
import type { Refusal } from '../../server/wire.js';
import { standing } from './state.js';

/** An answer that says no: its text is for the user. */
export class Refused extends Error {
  readonly id: string;
  readonly remedies: readonly Remedy[];

  constructor({ id, message, remedies }: Refusal) {
    super(message);
    this.id = id;
    this.remedies = remedies;
  }
}

/** The page's server ends with its cluster. */
export function gone(): Refused {
  const name = standing.value?.status.name ?? 'default';
  return new Refused({
    id: 'E_KEEPER_GONE',
    message: 'The cluster is not responding: it was stopped or removed.',
    remedies: ['corral ls', `corral start ${name}`],
  });
}

/** Rejects with Refused, or with the signal's reason. */
export async function ask<T>(
  path: string,
  { method = 'GET', body, signal }: AskOptions = {},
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
  const answer = (await response.json()) as unknown;
  if (!response.ok) throw new Refused(answer as Refusal);
  return answer as T;
}

type AskOptions = {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly body?: unknown;
  readonly signal?: AbortSignal;
};
