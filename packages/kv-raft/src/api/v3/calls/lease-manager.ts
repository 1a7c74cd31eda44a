// Expires leases on the leader, and batches the clients' lease renewals into few log entries.
import type { FailureName } from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import type { Result } from '@corral/mvcc';
import type { RequestFailure } from '../../../member/common/backend.js';
import type { StreamClient } from './calls.js';
import { commandType, encodeNumbers } from '../machine/commands.js';
import { LeaderRequester, leaderFailures } from './leader-requester.js';
import { raftError, etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';
import { Waiters } from './waiters.js';

/** etcd checks for expired leases at the same interval. */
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
  /** Undefined if the failover mode is 'quick'. */
  readonly #leaderRequester: LeaderRequester | undefined;
  /** The open keep-alive streams. */
  readonly #clients = new Waiters();
  #renewals: Renewal[] = [];
  #isRenewing = false;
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
    this.#timer = clock.every(expiryCheckIntervalMs, () => this.#checkExpiry(), {
      background: true,
    });
  }

  /** Resets a lease to its full TTL. Resolves to the TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#renewals.push({ id, resolve, reject });
      if (!this.#isRenewing) void this.#renewAll();
    });
  }

  /** Resolves once this member's lease state is as recent as the leader's. */
  async catchUp(): Promise<void> {
    const { backend } = this.#member;
    if (this.#leaderRequester === undefined) return this.#member.catchUp();
    await this.#leaderRequester.request(async () => {
      const outcome = await backend.readBarrierV3();
      if (outcome.ok) return true;
      throwUnlessLeaderFailure(outcome);
      return undefined;
    });
  }

  /** Registers a client to be notified when this member stops. Returns a function that unregisters it. */
  register(client: Pick<StreamClient<never>, 'fail'>): () => void {
    return this.#clients.register(client);
  }

  close(): void {
    this.#timer.cancel();
    this.#leaderRequester?.close();
    if (this.#leaderRequester === undefined) this.#clients.end(etcdError('serverStopped'));
  }

  /**
   * Renewals that arrive together share a log entry. With quick failover, a batch also waits for
   * the previous one to finish.
   */
  async #renewAll(): Promise<void> {
    this.#isRenewing = true;
    // Yield, so that renewals from the same input join the batch.
    await Promise.resolve();
    while (this.#renewals.length > 0) {
      const batch = this.#renewals;
      this.#renewals = [];
      const sending = this.#send(batch);
      if (this.#leaderRequester === undefined) await sending;
    }
    this.#isRenewing = false;
  }

  async #send(batch: readonly Renewal[]): Promise<void> {
    const ids = batch.map(({ id }) => id);
    try {
      const ttls = await this.#renewAtLeader(encodeNumbers(ids));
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
      // An expiry that this member proposed in an earlier term may be lost, and would take long to
      // time out.
      this.#isExpiring = false;
      this.#extendLeases(role === 'leader');
    }
    if (role !== 'leader') return;
    const ids = machine.leaseTimes.over().slice(0, expiredPerEntryMax);
    if (ids.length === 0 || this.#isExpiring) return;
    this.#isExpiring = true;
    const expireCommand = encodeNumbers([BigInt(term), BigInt(machine.seen), ...ids]);
    const done = (): void => {
      this.#isExpiring = false;
    };
    // If the proposal fails, the next check finds the same leases again.
    this.#member.propose(commandType.leaseExpire, expireCommand).then(done, done);
  }

  /**
   * Extends the leases after a leader change, so that clients can find the new leader before it
   * expires them. With etcd's failover, all members do this, because all of them report remaining
   * TTLs.
   */
  #extendLeases(isLeader: boolean): void {
    const { backend, machine } = this.#member;
    // As in etcd, where followers do not see renewals (3.5, `Promote` in lease/lessor.go).
    if (backend.failover === 'etcd') {
      const now = this.#clock.wallTime();
      const leaderAgeMs = Math.max(0, now - (backend.selfStats().leaderSince ?? now));
      machine.leaseTimes.promoted(machine.store.leases(), leaderAgeMs, this.#electionMs);
    } else if (isLeader) machine.leaseTimes.spare(3 * this.#electionMs);
  }
}

/** Throws unless the failure is caused by the leader, and so is worth a retry. */
function throwUnlessLeaderFailure({ failure, message }: FailedOutcome): void {
  if (!leaderFailures.includes(failure)) throw raftError(failure, message);
}
