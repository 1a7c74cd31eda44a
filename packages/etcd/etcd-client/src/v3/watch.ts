// v3 watches that fail over to another member without missing events. A watch resumes after the
// last revision that it has seen, which works because all members use the same revisions. A silent
// member is probed for liveness.
import { failures } from '@corral/v3-protocol';
import type { WatchResponse } from '@corral/v3-protocol';
import { backoff } from '@corral/kit';
import { ClientError } from '../errors.js';
import { toKeyValue, toOptionalKeyValue, toKeyRange } from './bytes.js';
import type { KeyValue, Range } from './bytes.js';
import type { Etcd3Caller, RequestOf } from './caller.js';
import { Etcd3ApiError, isEtcd3Failure, staleTokenMessages } from './errors.js';
import { combineSignals, monitoredStream } from './monitored-stream.js';

export type WatchOptions = {
  /** The first revision to report. By default, the watch reports changes made after the first call to `next()`. */
  readonly fromRevision?: number | undefined;
  /** Includes the previous key-value pair in each event. */
  readonly previous?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type WatchEvent = {
  readonly type: 'put' | 'delete';
  /** For a delete, only the key and the revision are set. */
  readonly kv: KeyValue;
  /** The previous key-value pair, if the `previous` option is set. */
  readonly previous: KeyValue | undefined;
};

const grpcUnavailable = 14;

/** Yields every change in a range exactly once and in order. Ends when `signal` aborts. */
export async function* watchRange(
  caller: Etcd3Caller,
  range: Range,
  { fromRevision = 0, previous = false, signal }: WatchOptions,
): AsyncGenerator<WatchEvent, void, undefined> {
  const request = { ...toKeyRange(range), startRevision: fromRevision, prevKv: previous };
  for await (const { events } of watchResponses(caller, request, signal)) {
    for (const { type, kv, prevKv } of events) {
      if (kv === undefined) continue;
      const previousKeyValue = toOptionalKeyValue(prevKv);
      yield { type: type === 1 ? 'delete' : 'put', kv: toKeyValue(kv), previous: previousKeyValue };
    }
  }
}

/**
 * Yields each watch response that contains events. With `progressNotify`, also yields progress
 * notifications. Calls `onStarted` with the last revision before the watch starts. Throws an
 * `Etcd3ApiError` if the cluster cancels the watch, usually because the requested revision has been
 * compacted.
 */
export async function* watchResponses(
  caller: Etcd3Caller,
  request: NonNullable<RequestOf<'watch'>['createRequest']>,
  userSignal?: AbortSignal,
  onStarted?: (revision: number) => void,
): AsyncGenerator<WatchResponse, void, undefined> {
  using task = caller.begin();
  const signal = combineSignals(task.signal, userSignal);
  const isAborted = (): boolean => signal.aborted;
  let startRevision = request.startRevision ?? 0;
  // If the caller wants progress notifications and gave no revision, start at the current revision instead of
  // the next. A member sends no such notifications for a watch that starts at a future revision.
  let rewindRevisions = startRevision === 0 && request.progressNotify === true ? 1 : 0;
  if (startRevision === 0) {
    const { key, rangeEnd } = request;
    // Get the current revision with a linearizable read. A lagging member would return an old
    // revision, and the watch would then report past changes as new.
    const pendingRead = caller.call('range', { key, rangeEnd, countOnly: true }, { signal });
    const current = await pendingRead.catch((error: unknown) => {
      if (!isAborted()) throw error;
    });
    startRevision = (current?.header?.revision ?? 0) + 1;
  }
  if (isAborted()) return;
  const firstRevision = startRevision;
  const isNewEvent = ({ kv }: WatchResponse['events'][number]): boolean =>
    (kv?.modRevision ?? firstRevision) >= firstRevision;
  onStarted?.(firstRevision - 1);
  const retryBackoff = backoff({ firstMs: 10, maxMs: 1_000 });
  while (!isAborted()) {
    const [endpoint = ''] = caller.endpoints.list();
    // Always request progress notifications. They advance the resume revision while no events
    // arrive, so that it is not compacted away.
    const createRequest = {
      ...request,
      startRevision: startRevision - rewindRevisions,
      progressNotify: true,
    };
    rewindRevisions = 0;
    try {
      for await (const response of monitoredStream(
        caller,
        endpoint,
        'watch',
        { createRequest },
        signal,
      )) {
        retryBackoff.reset();
        if (response.canceled) throw cancellationError(response, endpoint);
        if (response.created) continue;
        const lastRevision =
          response.events.at(-1)?.kv?.modRevision ?? response.header?.revision ?? 0;
        const events = response.events.filter(isNewEvent);
        const isProgress = response.events.length === 0 && request.progressNotify === true;
        startRevision = Math.max(startRevision, lastRevision + 1);
        if (events.length > 0 || isProgress) yield { ...response, events };
      }
    } catch (error) {
      if (isAborted()) return;
      if (!isTransient(error) && !(isStaleTokenError(error) && caller.renewLogin())) throw error;
    }
    if (isAborted()) return;
    caller.endpoints.failed(endpoint);
    await caller.clock.sleep(retryBackoff.next(), { signal }).catch(() => undefined);
  }
}

/**
 * Waits for the first change in a range at or after a revision. Also resolves if that revision has
 * been compacted. Rejects with the signal's reason if it aborts.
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

function cancellationError(response: WatchResponse, endpoint: string): Etcd3ApiError {
  const { compactRevision, cancelReason } = response;
  if (compactRevision === 0 && cancelReason !== '') {
    return new Etcd3ApiError(failures.watchCanceled.code, cancelReason, endpoint);
  }
  return new Etcd3ApiError(failures.compacted.code, failures.compacted.message, endpoint);
}

/** Whether the watch can resume on another member, or on the same one later. */
function isTransient(error: unknown): boolean {
  if (error instanceof Etcd3ApiError) return error.status === grpcUnavailable;
  return error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
}

/**
 * Whether the auth token became invalid during the watch. Matches a substring, because the message
 * may be embedded in the reason for a canceled watch.
 */
function isStaleTokenError(error: unknown): boolean {
  return (
    error instanceof Etcd3ApiError &&
    staleTokenMessages.some((message) => error.message.includes(message))
  );
}
