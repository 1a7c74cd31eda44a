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
  readonly #source: Caller;
  readonly #pending: Entry[] = [];
  #isFirstRequest = true;

  constructor(run: EtcdRun, source: Caller) {
    this.#run = run;
    this.#source = source;
  }

  request(message: object): Verdict | undefined {
    const label = phraseOf('leaseKeepAlive', message);
    const leaderRequirement =
      this.#isFirstRequest && this.#source.wantsLeader ? 'hasleader' : 'leader';
    this.#isFirstRequest = false;
    const [entry, action] = this.#run.pass({
      phrase: label,
      sort: 'renewal',
      asker: this.#source,
      need: leaderRequirement,
    });
    this.#pending.push(entry);
    return action;
  }

  response(message: object): undefined {
    const { id, ttl } = message as ResponseOf<'leaseKeepAlive'>;
    const entry = this.#pending.shift();
    if (ttl > 0) this.#run.leases.renewed(id);
    else this.#run.leases.gone(id);
    if (entry !== undefined) entry.answer = ttl > 0 ? 'renewed' : 'lease is gone';
  }

  ended(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const entry of this.#pending) entry.answer ??= refusalOf(message);
  }
}
