// Observes the watches on one watch stream, and their events.
import { refusalOf } from '../names/v3-answers.js';
import type { ResponseOf } from '../names/v3-answers.js';
import { rangeOf } from '../names/v3-keys.js';
import { Phrase } from '../../names/phrase.js';
import type { RequestOf } from '../names/v3-requests.js';
import { sayRange } from '../names/v3-requests.js';
import type { Entry } from '../../run/entry.js';
import type { Verdict } from '../../run/run.js';
import type { Caller } from '../run/caller.js';
import type { EtcdRun } from '../run/run.js';

type Range = { readonly key: string; readonly rangeEnd: string };
type Watch = { readonly range: Range; readonly entry: Entry };

export class Watches {
  readonly #run: EtcdRun;
  readonly #source: Caller;
  /** Watches that the server has not confirmed yet. It confirms them in request order. */
  readonly #pending: Watch[] = [];
  readonly #watches = new Map<number, Watch>();
  #isFirstRequest = true;

  constructor(run: EtcdRun, source: Caller) {
    this.#run = run;
    this.#source = source;
  }

  request(message: object): Verdict | undefined {
    const { createRequest } = message as RequestOf<'watch'>;
    if (createRequest === undefined) return undefined;
    const label = createWatchLabel(createRequest);
    // Only a new stream needs a leader. etcd closes an open stream after three election timeouts
    // without a leader, which is longer than the fault lasts.
    const leaderRequirement =
      this.#isFirstRequest && this.#source.wantsLeader ? 'hasleader' : undefined;
    this.#isFirstRequest = false;
    const [entry, action] = this.#run.pass({
      phrase: label,
      need: leaderRequirement,
      sort: 'watch',
      asker: this.#source,
      keys: [rangeOf(createRequest)],
    });
    this.#pending.push({ range: createRequest, entry });
    return action;
  }

  response(message: object): Verdict | undefined {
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
      // A cancellation without a reason was requested by the application itself.
      if (compactRevision > 0) watch.entry.answer = 'refused: its first revision is compacted';
      else if (cancelReason !== '') watch.entry.answer = refusalOf(cancelReason);
      // Forget canceled watches, because a stream may stay open for as long as the application runs.
      this.#watches.delete(watchId);
    }
    if (watch === undefined) return undefined;
    let action: Verdict | undefined;
    for (const { type, kv } of events) {
      const prefix = createWatchLabel(watch.range).say(type === 1 ? ': delete ' : ': put ');
      const label = prefix.key(kv?.key ?? '');
      const [entry, eventAction] = this.#run.pass({
        phrase: label,
        sort: 'event',
        asker: this.#source,
      });
      if (eventAction?.kind === 'watch-compacted') {
        action = this.#run.compact(entry, kv?.modRevision ?? 0, this.#source.token);
      } else action ??= eventAction;
      if (action === undefined) entry.answer = 'delivered';
    }
    return action;
  }

  ended(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const { entry } of this.#pending) entry.answer ??= refusalOf(message);
  }
}

function createWatchLabel(range: Range): Phrase {
  return sayRange(new Phrase().say('Watch '), range);
}
