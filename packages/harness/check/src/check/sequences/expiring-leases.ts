// Tests a lease whose TTL runs out during an election. Its holder could not renew it without a leader, so the new
// leader must restart its TTL.
import { systemClock } from '@corral/kit';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { LeaseRecord } from '../../audit/lease-record.js';
import { hold } from '../../workload/waits.js';
import { toNotCovered } from './member-client.js';
import type { SequenceResult } from './sequence.js';

type Member = Pick<Etcd3Client, 'call'>;
type Grant = { readonly lease: LeaseRecord; readonly term: number; readonly respondedAt: number };

/** A member raises this to its minimum, which is longer than an election timeout. */
const ttlSeconds = 2;
const grantIntervalMs = 200;
const pollIntervalMs = 50;

/** Grants a lease every `grantIntervalMs`, so that one runs out just after the leader is isolated, however long that takes. */
export class ExpiringLeases implements Disposable {
  readonly #leader: Member;
  readonly #followers: readonly Member[];
  readonly #grants: Grant[] = [];
  readonly #closing = new AbortController();
  #isIsolated = false;

  /** `followers` must be all other voting members. */
  constructor(leader: Member, followers: readonly Member[]) {
    this.#leader = leader;
    this.#followers = followers;
  }

  /** Resolves when the oldest lease is about to run out, or a grant has failed. */
  start(): Promise<void> {
    return new Promise((resolve) => {
      // `verify` reports a failure, if it leaves no suitable lease.
      this.#grantAll(resolve).then(resolve, () => resolve());
    });
  }

  /** Call this as soon as the leader is paused or isolated. It must reach no follower until the result is known. */
  verify(): Promise<SequenceResult> {
    this.#isIsolated = true;
    // The old leader may have expired the leases that ran out before its isolation.
    const grant = this.#grants.find(({ lease }) => lease.earliestExpiry > systemClock.now());
    if (grant === undefined)
      return Promise.resolve({
        kind: 'not-covered',
        reason: 'the leader granted no lease in time',
      });
    return this.#observe(grant).catch(toNotCovered);
  }

  [Symbol.dispose](): void {
    this.#closing.abort();
  }

  async #grantAll(onReady: () => void): Promise<void> {
    const { signal } = this.#closing;
    while (!this.#isIsolated && !signal.aborted) {
      const sentAt = systemClock.now();
      const { id, ttl, header } = await this.#leader.call('leaseGrant', { ttl: ttlSeconds });
      const [lease, respondedAt] = [new LeaseRecord(id, 1_000 * ttl, sentAt), systemClock.now()];
      this.#grants.push({ lease, term: header?.raftTerm ?? 0, respondedAt });
      const oldest = this.#grants[0]?.lease ?? lease;
      if (oldest.earliestExpiry - respondedAt <= 2 * grantIntervalMs) onReady();
      await hold(grantIntervalMs, signal);
    }
  }

  async #observe({ lease, term, respondedAt }: Grant): Promise<SequenceResult> {
    const { signal } = this.#closing;
    const electedAfter = await this.#waitForElection(term);
    lease.restart(electedAfter, 'an election, which must restart that time');
    const [follower] = this.#followers;
    while (follower !== undefined && systemClock.now() < lease.earliestExpiry && !signal.aborted) {
      const { ttl } = await follower.call('leaseTimeToLive', { id: lease.id });
      const reason = ttl === -1 ? lease.markGone(systemClock.now()) : undefined;
      if (reason !== undefined) return { kind: 'violation', reason };
      await hold(pollIntervalMs, signal);
    }
    return respondedAt + lease.ttlMs <= electedAfter
      ? { kind: 'passed' }
      : { kind: 'not-covered', reason: 'no lease ran out during the election' };
  }

  /** Returns the last time at which no follower had left `term`. */
  async #waitForElection(term: number): Promise<number> {
    const { signal } = this.#closing;
    let electedAfter = -Infinity;
    while (!signal.aborted) {
      const sentAt = systemClock.now();
      const statuses = await Promise.all(
        this.#followers.map((member) => member.call('status', {})),
      );
      if (statuses.some(({ raftTerm }) => raftTerm !== term)) break;
      electedAfter = sentAt;
      await hold(pollIntervalMs, signal);
    }
    return electedAfter;
  }
}
