// Observes the watches on one watch stream, and their events.
import { summarizeError } from '../requests/v3-responses.js';
import type { ResponseOf } from '../requests/v3-responses.js';
import { toKeyRange } from '../requests/v3-keys.js';
import { RequestLabel } from '../../requests/request-label.js';
import type { RequestOf } from '../requests/v3-requests.js';
import { appendRange } from '../requests/v3-requests.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRequestSource } from '../injection/request-source.js';
import type { EtcdRun } from '../injection/etcd-run.js';

type Range = { readonly key: string; readonly rangeEnd: string };
type Watch = { readonly range: Range; readonly entry: RequestEntry };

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
    const { createRequest } = message as RequestOf<'watch'>;
    if (createRequest === undefined) return undefined;
    const label = createWatchLabel(createRequest);
    // Only the first request on a stream is treated as requiring a leader. etcd closes an already
    // open stream only after three election timeouts without a leader, and the fault is shorter
    // than that.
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
    this.#pending.push({ range: createRequest, entry });
    return action;
  }

  onResponse(message: object): FaultAction | undefined {
    const { created, canceled, watchId, events, compactRevision, cancelReason } =
      message as ResponseOf<'watch'>;
    if (created) {
      const createdWatch = this.#pending.shift();
      if (createdWatch !== undefined) {
        this.#watches.set(watchId, createdWatch);
        createdWatch.entry.answer = 'watching';
      }
    }
    const watch = this.#watches.get(watchId);
    if (canceled && watch !== undefined) {
      // If neither case applies, the application canceled the watch itself, which is not an error.
      if (compactRevision > 0) watch.entry.answer = 'refused: its first revision is compacted';
      else if (cancelReason !== '') watch.entry.answer = summarizeError(cancelReason);
      // Forget canceled watches, because a stream may stay open for as long as the application runs.
      this.#watches.delete(watchId);
    }
    if (watch === undefined) return undefined;
    let action: FaultAction | undefined;
    for (const { type, kv } of events) {
      const prefix = createWatchLabel(watch.range).append(type === 1 ? ': delete ' : ': put ');
      const label = prefix.appendKey(kv?.key ?? '');
      const [entry, eventAction] = this.#run.intercept({
        label,
        sort: 'event',
        source: this.#source,
      });
      if (eventAction?.kind === 'watch-compacted') {
        action = this.#run.compact(entry, kv?.modRevision ?? 0, this.#source.token);
      } else action ??= eventAction;
      if (action === undefined) entry.answer = 'delivered';
    }
    return action;
  }

  onEnd(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const { entry } of this.#pending) entry.answer ??= summarizeError(message);
  }
}

function createWatchLabel(range: Range): RequestLabel {
  return appendRange(new RequestLabel().append('Watch '), range);
}
