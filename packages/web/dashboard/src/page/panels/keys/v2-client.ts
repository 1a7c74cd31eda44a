// The key browser's v2 API client. The dashboard server proxies its requests to a member.
import { ApiError, clusterGoneError } from '../../common/api.js';
import type { ErrorResponse } from '../../../server/api-types.js';
import type { ChangeRequest } from '../../actions/key-change.js';
import type { StoreEvent, StoreNode } from './key-tree.js';

type ReadResult = {
  readonly node: StoreNode;
  /** The store's index at the time of the read. */
  readonly index: number;
};

/** An error response from the store itself, as opposed to the dashboard server. */
export class StoreError extends Error {
  readonly code: number;
  readonly index: number;

  constructor({ errorCode, message, cause = '', index = 0 }: StoreErrorBody) {
    super(cause === '' ? message : `${message}: ${cause}`);
    this.code = errorCode;
    this.index = index;
  }
}

export const storeErrorCodes = {
  keyNotFound: 100,
  compareFailed: 101,
  nodeExists: 105,
  eventIndexCleared: 401,
} as const;

const noV2ApiMessage =
  'this cluster does not serve the v2 API, which this view needs: use etcdctl with ETCDCTL_API=3 to read its keys';

type StoreErrorBody = {
  readonly errorCode: number;
  readonly message: string;
  readonly cause?: string;
  readonly index?: number;
};

/** Reads a key from one member, so the result may be stale. With `quorum`, it includes every committed write. */
export async function readKey(path: string, { quorum = false } = {}): Promise<ReadResult> {
  const { body, index } = await sendRequest(`${toKeyUrl(path)}${quorum ? '?quorum=true' : ''}`, {});
  return { node: (body as StoreEvent).node, index };
}

/**
 * Waits for the next change at or below `path`, starting at `index`. Returns undefined if the
 * member closes the watch without an event. Calls `onOpen` once a member has accepted the watch.
 */
export async function nextEvent(
  path: string,
  index: number,
  signal: AbortSignal,
  onOpen: () => void,
): Promise<StoreEvent | undefined> {
  const query = `wait=true&recursive=true&waitIndex=${index}`;
  const { body } = await sendRequest(`${toKeyUrl(path)}?${query}`, { signal }, onOpen);
  return body as StoreEvent | undefined;
}

/** Sends a change, and returns the event that watchers receive for it. */
export async function sendChange({ method, path, fields }: ChangeRequest): Promise<StoreEvent> {
  const form = new URLSearchParams(fields);
  const { body } = await (method === 'DELETE'
    ? sendRequest(`${toKeyUrl(path)}?${form.toString()}`, { method })
    : sendRequest(toKeyUrl(path), { method, body: form }));
  return body as StoreEvent;
}

function toKeyUrl(path: string): string {
  return `api/v1/keys${path.split('/').map(encodeURIComponent).join('/')}`;
}

async function sendRequest(
  url: string,
  init: RequestInit,
  onOpen?: () => void,
): Promise<{ readonly body: unknown; readonly index: number }> {
  const response = await fetch(url, init).catch(() => {
    init.signal?.throwIfAborted();
    throw clusterGoneError();
  });
  if (response.ok) onOpen?.();
  const text = await response.text().catch(() => {
    init.signal?.throwIfAborted();
    throw new Error('the member has disconnected');
  });
  // An etcd without the v2 API responds with plain text instead of JSON.
  if (!response.ok && !text.startsWith('{')) throw new Error(noV2ApiMessage);
  const body = text.trim() === '' ? undefined : (JSON.parse(text) as unknown);
  if (!response.ok) {
    const errorBody = body as ErrorResponse | StoreErrorBody;
    throw 'errorCode' in errorBody ? new StoreError(errorBody) : new ApiError(errorBody);
  }
  return { body, index: Number(response.headers.get('x-etcd-index') ?? 0) };
}
