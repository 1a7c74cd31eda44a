// Expires leases on the leader, and batches the clients' lease renewals into few log entries.
import type { FailureName } from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import type { Result } from '@corral/mvcc';
import type { RequestFailure } from '../../../member/common/backend.js';
import type { StreamClient } from './calls.js';
import { commandType, encodeInt64List } from '../machine/commands.js';
import { LeaderRequester, leaderFailures } from './leader-requester.js';
import { raftError, etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';
import { WaitingCalls } from './waiting-calls.js';

/** How often the leader checks for expired leases (the same interval as in etcd). */
const expiryCheckIntervalMs = 500;
/** The maximum number of leases that one log entry expires. */
const expiredPerEntryMax = 500;

type Renewal = {
  readonly id: bigint;
  readonly resolve: (ttl: number) => void;
  readonly reject: (error: unknown) => void;
};

type FailedOutcome = { readonly failure: RequestFailure; readonly message?: string | undefined };

export class LeaseManager {
  readonly #member: V3Member;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #timer: { cancel(): void };
  /** Sends requests to the leader with etcd's retry behavior. Undefined in the 'quick' failover mode. */
  readonly #leaderRequester: LeaderRequester | undefined;
  readonly #keepAliveStreams = new WaitingCalls();
  readonly #queuedRenewals: Renewal[] = [];
  #isRenewing = false;
  /** The first queued renewal at the previous check. */
  #oldestRenewal: Renewal | undefined;
  #isExpiring = false;
  /** The term of the last leader that this member observed. */
  #term = 0;

  constructor(member: V3Member, clock: Clock, electionMs: number) {
    this.#member = member;
    this.#clock = clock;
    this.#electionMs = electionMs;
    const { backend } = member;
    this.#leaderRequester =
      backend.failover === 'etcd' ? new LeaderRequester(backend, clock, electionMs) : undefined;
    const check = (): void => {
      this.#checkExpiry();
      this.#renewOverdue();
    };
    this.#timer = clock.every(expiryCheckIntervalMs, check, { background: true });
  }

  /** Resets a lease to its full TTL. Resolves to the TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#queuedRenewals.push({ id, resolve, reject });
      if (!this.#isRenewing) void this.#renewAll();
    });
  }

  /** Resolves once this member's lease state is as recent as the leader's. */
  async readBarrier(): Promise<void> {
    const { backend } = this.#member;
    if (this.#leaderRequester === undefined) return this.#member.readBarrier();
    await this.#leaderRequester.request(async () => {
      const outcome = await backend.readBarrierV3();
      if (outcome.ok) return true;
      throwUnlessLeaderFailure(outcome);
      return undefined;
    });
  }

  /**
   * Registers a keep-alive stream, so that it is failed when this member stops in the 'quick'
   * failover mode. Returns a function that unregisters it.
   */
  register(client: Pick<StreamClient<never>, 'fail'>): () => void {
    return this.#keepAliveStreams.register(client);
  }

  close(): void {
    this.#timer.cancel();
    this.#leaderRequester?.close();
    if (this.#leaderRequester === undefined)
      this.#keepAliveStreams.close(etcdError('serverStopped'));
  }

  /**
   * Proposes the queued renewals in batches, one log entry per batch. In the 'quick' failover mode,
   * each batch waits for the previous one.
   */
  async #renewAll(): Promise<void> {
    this.#isRenewing = true;
    // Yield, so that other renewals that arrived at the same time can join the batch.
    await Promise.resolve();
    while (this.#queuedRenewals.length > 0) {
      const sendPromise = this.#renewBatch(this.#queuedRenewals.splice(0));
      if (this.#leaderRequester === undefined) await sendPromise;
    }
    this.#isRenewing = false;
  }

  /**
   * Proposes the renewals that have been queued since the previous check. On a stalled disk, they
   * would otherwise wait for the timeout of the batch in flight, and then for their own.
   */
  #renewOverdue(): void {
    const [oldest] = this.#queuedRenewals;
    if (oldest !== undefined && oldest === this.#oldestRenewal)
      void this.#renewBatch(this.#queuedRenewals.splice(0));
    this.#oldestRenewal = oldest;
  }

  async #renewBatch(batch: readonly Renewal[]): Promise<void> {
    const ids = batch.map(({ id }) => id);
    try {
      const ttls = await this.#renewAtLeader(encodeInt64List(ids));
      batch.forEach(({ resolve }, i) => resolve(ttls[i] ?? 0));
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
  }

  #renewAtLeader(ids: Buffer): Promise<readonly number[]> {
    const { backend } = this.#member;
    const type = commandType.leaseRenew;
    if (this.#leaderRequester === undefined) return this.#member.propose(type, ids);
    return this.#leaderRequester.request(async () => {
      const outcome = await backend.writeV3({ type, bytes: ids });
      if (!outcome.ok) {
        throwUnlessLeaderFailure(outcome);
        return undefined;
      }
      const result = outcome.answer as Result<readonly number[], FailureName>;
      if (result.ok) return result.response;
      throw etcdError(result.error);
    });
  }

  #checkExpiry(): void {
    const { backend, machine } = this.#member;
    const { role, term, leaderId } = backend.raft;
    if (leaderId !== undefined && term !== this.#term) {
      this.#term = term;
      // Stop waiting for an expiry proposal from an earlier term. It may have been lost, and would
      // take a long time to time out.
      this.#isExpiring = false;
      this.#extendLeases(role === 'leader');
    }
    if (role !== 'leader') return;
    const ids = machine.leaseTimes.over().slice(0, expiredPerEntryMax);
    if (ids.length === 0 || this.#isExpiring) return;
    this.#isExpiring = true;
    const expireCommand = encodeInt64List([BigInt(term), BigInt(machine.seen), ...ids]);
    const done = (): void => {
      this.#isExpiring = false;
    };
    // If the proposal fails, the next check finds the same leases again.
    this.#member.propose(commandType.leaseExpire, expireCommand).then(done, done);
  }

  /**
   * Extends the leases after a leader change, so that clients have time to find the new leader. In
   * the 'etcd' failover mode, followers do this too, because they also report remaining TTLs.
   */
  #extendLeases(isLeader: boolean): void {
    const { backend, machine } = this.#member;
    // Imitate etcd, where a new leader restarts all TTLs because it has not seen the renewals (3.5,
    // `Promote` in lease/lessor.go).
    if (backend.failover === 'etcd') {
      const now = this.#clock.wallTime();
      const leaderAgeMs = Math.max(0, now - (backend.selfStats().leaderSince ?? now));
      machine.leaseTimes.promoted(machine.store.leases(), leaderAgeMs, this.#electionMs);
    } else if (isLeader) machine.leaseTimes.spare(3 * this.#electionMs);
  }
}

/** Throws the failure as a gRPC error, unless it is a leader failure, which can be retried. */
function throwUnlessLeaderFailure({ failure, message }: FailedOutcome): void {
  if (!leaderFailures.includes(failure)) throw raftError(failure, message);
}
