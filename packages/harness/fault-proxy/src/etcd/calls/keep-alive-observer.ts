// Observes a lease keep-alive stream. Each renewal counts as a separate request, and responses
// arrive in request order.
import { summarizeError } from '../requests/v3-responses.js';
import type { ResponseOf } from '../requests/v3-responses.js';
import { labelRequest } from '../requests/v3-requests.js';
import type { RequestOf } from '../requests/v3-requests.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRequestSource } from '../injection/request-source.js';
import type { EtcdRun } from '../injection/etcd-run.js';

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
    this.#run.details?.setLease(entry, (message as RequestOf<'leaseKeepAlive'>).id);
    this.#pending.push(entry);
    return action;
  }

  onResponse(message: object): undefined {
    const { header, id, ttl } = message as ResponseOf<'leaseKeepAlive'>;
    const entry = this.#pending.shift();
    if (ttl > 0) this.#run.leases.onRenewed(id);
    else this.#run.leases.onEnded(id);
    if (entry === undefined) return;
    entry.answer = ttl > 0 ? 'renewed' : 'lease is gone';
    this.#run.details?.onResponse(entry, header?.revision);
  }

  onEnd(code: number | undefined, message: string): void {
    if (code === undefined || code === 0) return;
    for (const entry of this.#pending) {
      entry.answer ??= summarizeError(message);
      this.#run.details?.onResponse(entry);
    }
  }
}
