// How the panel speaks with the store: the v2 API of a member, through the page's server.
import { Refused, gone } from '../../common/ask.js';
import type { Refusal } from '../../../server/wire.js';
import type { ChangeRequest } from './change.js';
import type { StoreEvent, StoreNode } from './key-tree.js';

export type StoreAnswer = {
  readonly node: StoreNode;
  /** The store's index when it answered. */
  readonly index: number;
};

/** An answer of the store itself that says no. */
export class StoreRefused extends Error {
  readonly code: number;
  readonly index: number;

  constructor({ errorCode, message, cause = '', index = 0 }: StoreProblem) {
    super(cause === '' ? message : `${message}: ${cause}`);
    this.code = errorCode;
    this.index = index;
  }
}

/** Numbers of the v2 API. */
export const storeCodes = { noKey: 100, compareFailed: 101, exists: 105, eventsGone: 401 } as const;

const withoutV2 =
  'this cluster does not serve the v2 API, which this view needs: use etcdctl with ETCDCTL_API=3 to read its keys';

type StoreProblem = {
  readonly errorCode: number;
  readonly message: string;
  readonly cause?: string;
  readonly index?: number;
};

/** One member answers, which may lag behind; with `quorum` the answer has all that a majority knows. */
export async function readKey(path: string, { quorum = false } = {}): Promise<StoreAnswer> {
  const { body, index } = await exchange(`${addressOf(path)}${quorum ? '?quorum=true' : ''}`, {});
  return { node: (body as StoreEvent).node, index };
}

/** The next change at or below a path from an index on; undefined when the member ended the wait without one. */
export async function nextEvent(
  path: string,
  index: number,
  signal: AbortSignal,
): Promise<StoreEvent | undefined> {
  const query = `wait=true&recursive=true&waitIndex=${index}`;
  const { body } = await exchange(`${addressOf(path)}?${query}`, { signal });
  return body as StoreEvent | undefined;
}

/** Gives the change as watchers get it. */
export async function sendChange({ method, path, fields }: ChangeRequest): Promise<StoreEvent> {
  const form = new URLSearchParams(fields);
  const { body } = await (method === 'DELETE'
    ? exchange(`${addressOf(path)}?${form.toString()}`, { method })
    : exchange(addressOf(path), { method, body: form }));
  return body as StoreEvent;
}

function addressOf(path: string): string {
  return `api/v1/keys${path.split('/').map(encodeURIComponent).join('/')}`;
}

async function exchange(
  address: string,
  init: RequestInit,
): Promise<{ readonly body: unknown; readonly index: number }> {
  let response: Response;
  let text: string;
  try {
    response = await fetch(address, init);
    text = await response.text();
  } catch {
    init.signal?.throwIfAborted();
    throw gone();
  }
  // An etcd without this API answers in plain words.
  if (!response.ok && !text.startsWith('{')) throw new Error(withoutV2);
  const body = text.trim() === '' ? undefined : (JSON.parse(text) as unknown);
  if (!response.ok) {
    const problem = body as Refusal | StoreProblem;
    throw 'errorCode' in problem ? new StoreRefused(problem) : new Refused(problem);
  }
  return { body, index: Number(response.headers.get('x-etcd-index') ?? 0) };
}
