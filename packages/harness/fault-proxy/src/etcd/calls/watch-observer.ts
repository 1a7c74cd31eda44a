// Observes the watches on one watch stream, and their events.
import { summarizeError } from '../requests/v3-responses.js';
import type { ResponseOf } from '../requests/v3-responses.js';
import { toKeyRange } from '../requests/v3-keys.js';
import { singleKeyRange } from '../../requests/key-ranges.js';
import { RequestLabel } from '../../requests/request-label.js';
import type { RequestOf } from '../requests/v3-requests.js';
import { appendRange } from '../requests/v3-requests.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRequestSource } from '../injection/request-source.js';
import type { EtcdRun } from '../injection/etcd-run.js';

type Range = { readonly key: string; readonly rangeEnd: string };
type Watch = { readonly range: Range; readonly entry: RequestEntry };

/** The gRPC status of a stream that has reached the deadline that its client set. */
const deadlineExceeded = 4;

export class WatchObserver {
  readonly #run: EtcdRun;
  readonly #source: EtcdRequestSource;
  /** Watches that the server has not confirmed yet. It confirms them in request order. */
  readonly #pending: Watch[] = [];
  readonly #watches = new Map<number, Watch>();
  #isFirstRequest = true;

  constructor(run: EtcdRun, source: EtcdRequestSource) {
    this.#run = run;
    this.#source = source;
  }

  onRequest(message: object): FaultAction | undefined {
    const { createRequest, cancelRequest } = message as RequestOf<'watch'>;
    const canceledWatch = cancelRequest && this.#watches.get(cancelRequest.watchId);
    if (canceledWatch !== undefined) this.#run.details?.endWatch(canceledWatch.entry, false);
    if (createRequest === undefined) return undefined;
    const label = createWatchLabel(createRequest);
    // Require a leader only for the first request on a stream. etcd closes an already open stream only after
    // three election timeouts without a leader, and a `no-leader` fault is shorter than that.
    const leaderRequirement =
      this.#isFirstRequest && this.#source.requiresLeader ? 'hasleader' : undefined;
    this.#isFirstRequest = false;
    const [entry, action] = this.#run.intercept({
      label,
      leaderRequirement,
      sort: 'watch',
      source: this.#source,
      keys: [toKeyRange(createRequest)],
    });
    this.#run.details?.startWatch(entry, this.#source.connection, createRequest.startRevision);
    this.#pending.push({ range: createRequest, entry });
    return action;
  }

  onResponse(message: object): FaultAction | undefined {
    const { details } = this.#run;
    const { header, created, canceled, watchId, events, compactRevision, cancelReason } =
      message as ResponseOf<'watch'>;
    if (created) {
      const createdWatch = this.#pending.shift();
      if (createdWatch !== undefined) {
        this.#watches.set(watchId, createdWatch);
        createdWatch.entry.answer = 'watching';
        details?.onResponse(createdWatch.entry, header?.revision);
      }
    }
    const watch = this.#watches.get(watchId);
    if (canceled && watch !== undefined) {
      // Record an error only if the cancellation has a compacted revision or a reason. Otherwise the
      // application itself has canceled the watch.
      if (compactRevision > 0) watch.entry.answer = 'refused: its first revision is compacted';
      else if (cancelReason !== '') watch.entry.answer = summarizeError(cancelReason);
      details?.endWatch(watch.entry, compactRevision > 0 || cancelReason !== '');
      // Forget canceled watches, because a stream may stay open for as long as the application runs.
      this.#watches.delete(watchId);
    }
    if (watch === undefined) return undefined;
    let action: FaultAction | undefined;
    const entries = events.map(({ type, kv }) => {
      const prefix = createWatchLabel(watch.range).append(type === 1 ? ': delete ' : ': put ');
      const label = prefix.appendKey(kv?.key ?? '');
      const [entry, eventAction] = this.#run.intercept({
        label,
        sort: 'event',
        source: this.#source,
      });
      details?.onEvent(entry, watch.entry, singleKeyRange(kv?.key ?? ''), kv?.modRevision);
      if (eventAction?.kind === 'watch-compacted') {
        action = this.#run.compact(entry, kv?.modRevision ?? 0, this.#source.token);
      } else action ??= eventAction;
      return entry;
    });
    // Mark the events as delivered only if none had a fault, because one fault drops the whole response.
    if (action === undefined) for (const entry of entries) entry.answer = 'delivered';
    return action;
  }

  onEnd(code: number | undefined, message: string): void {
    this.#endWatches(code !== undefined && code !== 0 && code !== deadlineExceeded);
    if (code === undefined || code === 0) return;
    for (const { entry } of this.#pending) {
      entry.answer ??= summarizeError(message);
      this.#run.details?.onResponse(entry);
    }
  }

  onInterrupt(): void {
    this.#endWatches(true);
  }

  #endWatches(isInterrupted: boolean): void {
    const { details } = this.#run;
    if (details === undefined) return;
    for (const { entry } of [...this.#pending, ...this.#watches.values()]) {
      details.endWatch(entry, isInterrupted);
    }
  }
}

function createWatchLabel(range: Range): RequestLabel {
  return appendRange(new RequestLabel().append('Watch '), range);
}
