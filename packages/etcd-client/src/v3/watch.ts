// Watches that go on at another member without a gap. The position is a revision of the store, which is the
// same at all members; a member that falls silent is asked whether it is there.
import { failures } from '@corral/etcd3';
import type { WatchResponse } from '@corral/etcd3';
import { backoff } from '@corral/kit';
import { ClientError } from '../errors.js';
import { keyValueOf, optionalKeyValue, rangeOf } from './bytes.js';
import type { KeyValue, Range } from './bytes.js';
import type { Etcd3Caller, RequestOf } from './caller.js';
import { Etcd3ApiError, isEtcd3Failure, tokenRefusals } from './errors.js';
import { anyOf, listen } from './listen.js';

export type WatchOptions = {
  /** The first revision of interest; default: the next change after the first `next()`. */
  readonly fromRevision?: number | undefined;
  /** Events tell what was there before. */
  readonly previous?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type WatchEvent = {
  readonly type: 'put' | 'delete';
  /** A deletion has only the key and the revision. */
  readonly kv: KeyValue;
  /** With the option `previous`. */
  readonly previous: KeyValue | undefined;
};

const unavailable = 14;

/** Every change in a range, in order and each once. Ends when `signal` aborts. */
export async function* watchRange(
  caller: Etcd3Caller,
  range: Range,
  { fromRevision = 0, previous = false, signal }: WatchOptions,
): AsyncGenerator<WatchEvent, void, undefined> {
  const request = { ...rangeOf(range), startRevision: fromRevision, prevKv: previous };
  for await (const { events } of watchResponses(caller, request, signal)) {
    for (const { type, kv, prevKv } of events) {
      if (kv === undefined) continue;
      const before = optionalKeyValue(prevKv);
      yield { type: type === 1 ? 'delete' : 'put', kv: keyValueOf(kv), previous: before };
    }
  }
}

/**
 * The answers of a watch that have events, and with `progressNotify` those that have none. Throws Etcd3ApiError
 * when the cluster ends it: most of all when the wanted history has been compacted. `onStarted` is told of the
 * revision behind which it begins.
 */
export async function* watchResponses(
  caller: Etcd3Caller,
  request: NonNullable<RequestOf<'watch'>['createRequest']>,
  userSignal?: AbortSignal,
  onBegin?: (revision: number) => void,
): AsyncGenerator<WatchResponse, void, undefined> {
  using work = caller.begin();
  const signal = anyOf(work.signal, userSignal);
  const isOver = (): boolean => signal.aborted;
  let startRevision = request.startRevision ?? 0;
  // A member tells no progress of a watch whose first revision has yet to come: so this one begins with the last one.
  let lead = startRevision === 0 && request.progressNotify === true ? 1 : 0;
  if (startRevision === 0) {
    const { key, rangeEnd } = request;
    // Not that of a member that lags: old changes would be new.
    const asked = caller.call('range', { key, rangeEnd, countOnly: true }, { signal });
    const now = await asked.catch((error: unknown) => {
      if (!isOver()) throw error;
    });
    startRevision = (now?.header?.revision ?? 0) + 1;
  }
  if (isOver()) return;
  const first = startRevision;
  const isWanted = ({ kv }: WatchResponse['events'][number]): boolean =>
    (kv?.modRevision ?? first) >= first;
  onBegin?.(first - 1);
  const pauses = backoff({ firstMs: 10, maxMs: 1_000 });
  while (!isOver()) {
    const [endpoint = ''] = caller.endpoints.list();
    // With news of the progress a quiet watch does not fall out of the history.
    const createRequest = { ...request, startRevision: startRevision - lead, progressNotify: true };
    lead = 0;
    try {
      for await (const response of listen(caller, endpoint, 'watch', { createRequest }, signal)) {
        pauses.reset();
        if (response.canceled) throw endOf(response, endpoint);
        if (response.created) continue;
        const last = response.events.at(-1)?.kv?.modRevision ?? response.header?.revision ?? 0;
        const events = response.events.filter(isWanted);
        const isProgress = response.events.length === 0 && request.progressNotify === true;
        startRevision = Math.max(startRevision, last + 1);
        if (events.length > 0 || isProgress) yield { ...response, events };
      }
    } catch (error) {
      if (isOver()) return;
      if (!isPassing(error) && !(isOldToken(error) && caller.renewLogin())) throw error;
    }
    if (isOver()) return;
    caller.endpoints.failed(endpoint);
    await caller.clock.sleep(pauses.next(), { signal }).catch(() => undefined);
  }
}

/**
 * Waits for the first change in a range from a revision on, or until nobody can tell it any more. Rejects with the
 * reason of the signal.
 */
export async function waitForChange(
  caller: Etcd3Caller,
  request: NonNullable<RequestOf<'watch'>['createRequest']>,
  signal?: AbortSignal,
): Promise<void> {
  const changes = watchResponses(caller, request, signal);
  try {
    await changes.next();
  } catch (error) {
    if (!isEtcd3Failure(error, failures.compacted)) throw error;
  } finally {
    await changes.return();
  }
  signal?.throwIfAborted();
}

function endOf(response: WatchResponse, endpoint: string): Etcd3ApiError {
  const { compactRevision, cancelReason } = response;
  if (compactRevision === 0 && cancelReason !== '') {
    return new Etcd3ApiError(failures.watchCanceled.code, cancelReason, endpoint);
  }
  return new Etcd3ApiError(failures.compacted.code, failures.compacted.message, endpoint);
}

/** Another member, or the same one later, can go on. */
function isPassing(error: unknown): boolean {
  if (error instanceof Etcd3ApiError) return error.status === unavailable;
  return error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
}

/** The token has become useless while the watch went on. The words are those of a refused call, or of a reason. */
function isOldToken(error: unknown): boolean {
  return (
    error instanceof Etcd3ApiError && tokenRefusals.some((words) => error.message.includes(words))
  );
}
