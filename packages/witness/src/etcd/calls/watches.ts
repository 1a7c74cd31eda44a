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
type Begun = { readonly range: Range; readonly entry: Entry };

export class Watches {
  readonly #run: EtcdRun;
  readonly #asker: Caller;
  /** Watches that the server has not confirmed yet. It confirms them in request order. */
  readonly #begun: Begun[] = [];
  readonly #watches = new Map<number, Begun>();
  #isNew = true;

  constructor(run: EtcdRun, asker: Caller) {
    this.#run = run;
    this.#asker = asker;
  }

  request(message: object): Verdict | undefined {
    const { createRequest } = message as RequestOf<'watch'>;
    if (createRequest === undefined) return undefined;
    const phrase = watchPhrase(createRequest);
    // Only a new stream needs a leader. etcd closes an open stream after three election timeouts
    // without a leader, which is longer than the fault lasts.
    const need = this.#isNew && this.#asker.wantsLeader ? 'hasleader' : undefined;
    this.#isNew = false;
    const [entry, verdict] = this.#run.pass({
      phrase,
      need,
      sort: 'watch',
      asker: this.#asker,
      keys: [rangeOf(createRequest)],
    });
    this.#begun.push({ range: createRequest, entry });
    return verdict;
  }

  response(message: object): Verdict | undefined {
    const { created, canceled, watchId, events, compactRevision, cancelReason } =
      message as ResponseOf<'watch'>;
    if (created) {
      const begun = this.#begun.shift();
      if (begun !== undefined) {
        this.#watches.set(watchId, begun);
        begun.entry.answer = 'watching';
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
    let verdict: Verdict | undefined;
    for (const { type, kv } of events) {
      const said = watchPhrase(watch.range).say(type === 1 ? ': delete ' : ': put ');
      const phrase = said.key(kv?.key ?? '');
      const [entry, found] = this.#run.pass({ phrase, sort: 'event', asker: this.#asker });
      if (found?.kind === 'watch-compacted') {
        verdict = this.#run.compact(entry, kv?.modRevision ?? 0, this.#asker.token);
      } else verdict ??= found;
      if (verdict === undefined) entry.answer = 'delivered';
    }
    return verdict;
  }

  ended(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const { entry } of this.#begun) entry.answer ??= refusalOf(message);
  }
}

function watchPhrase(range: Range): Phrase {
  return sayRange(new Phrase().say('Watch '), range);
}
