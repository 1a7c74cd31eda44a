// Observes a lease keep-alive stream. Each renewal counts as a separate request, and responses
// arrive in request order.
import { summarizeError } from '../names/v3-answers.js';
import type { ResponseOf } from '../names/v3-answers.js';
import { labelRequest } from '../names/v3-requests.js';
import type { RequestEntry } from '../../run/entry.js';
import type { FaultAction } from '../../run/run.js';
import type { EtcdRequestSource } from '../run/caller.js';
import type { EtcdRun } from '../run/run.js';

export class KeepAliveObserver {
  readonly #run: EtcdRun;
  readonly #source: EtcdRequestSource;
  readonly #pending: RequestEntry[] = [];
  #isFirstRequest = true;

  constructor(run: EtcdRun, source: EtcdRequestSource) {
    this.#run = run;
    this.#source = source;
  }

  onRequest(message: object): FaultAction | undefined {
    const label = labelRequest('leaseKeepAlive', message);
    const leaderRequirement =
      this.#isFirstRequest && this.#source.requiresLeader ? 'hasleader' : 'leader';
    this.#isFirstRequest = false;
    const [entry, action] = this.#run.intercept({
      label,
      sort: 'renewal',
      source: this.#source,
      leaderRequirement,
    });
    this.#pending.push(entry);
    return action;
  }

  onResponse(message: object): undefined {
    const { id, ttl } = message as ResponseOf<'leaseKeepAlive'>;
    const entry = this.#pending.shift();
    if (ttl > 0) this.#run.leases.onRenewed(id);
    else this.#run.leases.onEnded(id);
    if (entry !== undefined) entry.answer = ttl > 0 ? 'renewed' : 'lease is gone';
  }

  onEnd(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const entry of this.#pending) entry.answer ??= summarizeError(message);
  }
}
