// Observes a lease keep-alive stream. Each renewal counts as a separate request, and responses
// arrive in request order.
import { refusalOf } from '../names/v3-answers.js';
import type { ResponseOf } from '../names/v3-answers.js';
import { phraseOf } from '../names/v3-requests.js';
import type { Entry } from '../../run/entry.js';
import type { Verdict } from '../../run/run.js';
import type { Caller } from '../run/caller.js';
import type { EtcdRun } from '../run/run.js';

export class Renewals {
  readonly #run: EtcdRun;
  readonly #asker: Caller;
  readonly #open: Entry[] = [];
  #isNew = true;

  constructor(run: EtcdRun, asker: Caller) {
    this.#run = run;
    this.#asker = asker;
  }

  request(message: object): Verdict | undefined {
    const phrase = phraseOf('leaseKeepAlive', message);
    const need = this.#isNew && this.#asker.wantsLeader ? 'hasleader' : 'leader';
    this.#isNew = false;
    const [entry, verdict] = this.#run.pass({ phrase, sort: 'renewal', asker: this.#asker, need });
    this.#open.push(entry);
    return verdict;
  }

  response(message: object): undefined {
    const { id, ttl } = message as ResponseOf<'leaseKeepAlive'>;
    const entry = this.#open.shift();
    if (ttl > 0) this.#run.leases.renewed(id);
    else this.#run.leases.gone(id);
    if (entry !== undefined) entry.answer = ttl > 0 ? 'renewed' : 'lease is gone';
  }

  ended(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const entry of this.#open) entry.answer ??= refusalOf(message);
  }
}
