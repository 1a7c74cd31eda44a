// A v2 watch as an async iterator. It sends one long poll after another, each for the next index,
// so no event is lost when a member dies. If the server has already discarded that index from its
// history (error 401), the watch throws and the caller must read the current state again.
import { backoff } from '@corral/kit';
import { parseKeyResponse } from './responses.js';
import type { KeyResponse } from './responses.js';
import { ClientError } from './errors.js';
import { throwResponseError } from './sender.js';
import type { EndpointResponse, FailoverSender } from './sender.js';
import { keyPath } from './keys.js';

export type WatchOptions = {
  readonly recursive?: boolean;
  /** The first index to report. By default, the watch reports changes made after the first call to `next()`. */
  readonly waitIndex?: number;
  readonly signal?: AbortSignal;
};

/**
 * Yields every change to `key` (and its descendants with `recursive`) exactly once and in order,
 * starting at `waitIndex`. Fails over to another endpoint when one fails, and ends when `signal`
 * aborts. Throws `EtcdApiError` 401 if the requested history has been cleared.
 */
export async function* watchKey(
  sender: FailoverSender,
  key: string,
  options: WatchOptions = {},
): AsyncGenerator<KeyResponse, void, undefined> {
  const { signal } = options;
  let waitIndex = options.waitIndex ?? (await fetchCurrentIndex(sender, key, signal)) + 1;
  const retryBackoff = backoff({ firstMs: 10, maxMs: 1_000 });
  while (signal?.aborted !== true) {
    const outcome = await pollForEvent(sender, key, { ...options, waitIndex });
    if (isAborted(signal)) return;
    if (outcome.event === undefined) {
      waitIndex = Math.max(waitIndex, outcome.scannedIndex + 1);
      await sender.clock.sleep(retryBackoff.next(), { signal }).catch(() => undefined);
      continue;
    }
    retryBackoff.reset();
    waitIndex = Math.max(waitIndex, outcome.event.node.modifiedIndex) + 1;
    yield outcome.event;
  }
}

async function fetchCurrentIndex(
  sender: FailoverSender,
  key: string,
  signal: AbortSignal | undefined,
): Promise<number> {
  // Use a quorum read. A lagging member would return an old index, and the watch would then report
  // past changes as new.
  const response = await sender.send(
    { method: 'GET', path: keyPath(key, 'quorum=true'), signal },
    { idempotent: true },
  );
  const index = Number(response.headers['x-etcd-index'] ?? Number.NaN);
  if (Number.isInteger(index)) return index;
  throw new ClientError(
    'E_BAD_ANSWER',
    `the response from ${response.endpoint} has no X-Etcd-Index header`,
  );
}

/**
 * The result of one long poll. If it returned no event, `scannedIndex` is the highest index known
 * to have no matching event, or 0 if that is unknown.
 */
type PollResult =
  | { readonly event: KeyResponse }
  | { readonly event: undefined; readonly scannedIndex: number };

async function pollForEvent(
  sender: FailoverSender,
  key: string,
  options: WatchOptions & { readonly waitIndex: number },
): Promise<PollResult> {
  const recursive = options.recursive === true ? 'recursive=true&' : '';
  const path = keyPath(key, `${recursive}wait=true&waitIndex=${options.waitIndex}`);
  const endpoint = sender.endpoints.list()[0];
  if (endpoint === undefined)
    throw new ClientError('E_NO_ENDPOINT', 'no endpoint is available for the watch');
  const { signal } = options;
  const result = await sender.transport.exchange(endpoint, { method: 'GET', path, signal });
  if (!result.ok) {
    if (!isAborted(signal)) sender.endpoints.failed(endpoint);
    return { event: undefined, scannedIndex: 0 };
  }
  const response = { ...result.answer, endpoint };
  if (response.status >= 500 || response.body.trim() === '') {
    sender.endpoints.failed(endpoint);
    return {
      event: undefined,
      scannedIndex: response.status === 200 ? lastScannedIndex(response) : 0,
    };
  }
  if (response.status !== 200) throwResponseError(response, false);
  return { event: parseKeyResponse(response) };
}

/**
 * For a long poll that ended without an event, returns the highest index known to have no matching
 * event. That is `X-Etcd-Index`, because etcd sends past events immediately. Resuming from there
 * keeps a watch on a quiet key within etcd's limited history while other keys are written.
 *
 * Returns 0 unless HTTP marks the end of the body, because the body might have been truncated.
 */
function lastScannedIndex({ headers }: EndpointResponse): number {
  const isDelimited =
    headers['transfer-encoding'] === 'chunked' || headers['content-length'] === '0';
  const index = Number(headers['x-etcd-index'] ?? 0);
  return isDelimited && Number.isInteger(index) ? index : 0;
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}
