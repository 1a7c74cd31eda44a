// An audited v3 client that holds several leases. It renews them together, through whichever node responds, moves
// keys between them, and in the end revokes or abandons each.
import { choose, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { failures } from '@corral/v3-protocol';
import { hold } from '../workload/waits.js';
import type { AuditClient } from './context.js';
import { isCallError } from './grpc-connection.js';
import type { GrpcConnection } from './grpc-connection.js';
import { LeaseRecord } from './lease-record.js';
import { findDifference } from './ledger.js';
import type { Change, Ledger } from './ledger.js';
import { requireHeader } from './v3-context.js';
import type { V3Context } from './v3-context.js';
import type { Operation } from './v3-model.js';

const tickMs = 300;
const [leaseCount, keyCount] = [4, 8];
const ttlSecondsChoices = [2, 3, 4, 5];

export function createLeaseHolders(context: V3Context, count: number): readonly AuditClient[] {
  const directory = `${context.options.directory}/leased`;
  const records = new Map<bigint, LeaseRecord>();
  context.ledger.onRevision = (changes) => {
    // The holders delete a key only together with a put, so a revision with nothing else is the end of a lease.
    if (changes.every(({ key, entry }) => entry === undefined && key.startsWith(directory)))
      for (const change of changes) context.report(checkRemoval(context.ledger, records, change));
  };
  return Array.from({ length: count }, (_, i) => ({
    unfinished: 'a lease can neither be revoked nor seen to expire',
    run: (prng) => new LeaseHolder(context, `${directory}/${i}`, records, prng).run(),
  }));
}

function checkRemoval(
  ledger: Ledger,
  records: ReadonlyMap<bigint, LeaseRecord>,
  { key, revision, previous }: Change,
): string | undefined {
  const lease = records.get(previous?.lease ?? 0n);
  if (lease === undefined)
    return `${key} was deleted at revision ${revision}, although it had no lease, and no client deleted it`;
  return lease.markGone(systemClock.now()) ?? findOrphan(ledger, lease, revision);
}

function findOrphan(ledger: Ledger, lease: LeaseRecord, revision: number): string | undefined {
  const [key] = listKeys(ledger, lease, revision);
  return key && `${key} still existed at revision ${revision}, after the end of its ${lease.name}`;
}

function listKeys(ledger: Ledger, { id }: LeaseRecord, revision: number): readonly string[] {
  const entries = [...ledger.getState(revision).values()];
  return entries.flatMap(({ key, lease }) => (lease === id ? key : [])).sort();
}

class LeaseHolder {
  readonly #context: V3Context;
  readonly #directory: string;
  readonly #records: Map<bigint, LeaseRecord>;
  readonly #prng: Prng;
  readonly #leases = new Set<LeaseRecord>();
  /** The last lease that has ended. The client keeps sending renewals for it, which must fail. */
  #endedLease: LeaseRecord | undefined;

  constructor(
    context: V3Context,
    directory: string,
    records: Map<bigint, LeaseRecord>,
    prng: Prng,
  ) {
    this.#context = context;
    this.#directory = directory;
    this.#records = records;
    this.#prng = prng;
  }

  async run(): Promise<void> {
    const context = this.#context;
    using route = context.connect(this.#prng);
    while (context.isRunning() || (this.#leases.size > 0 && !context.isHalted())) {
      const hasSucceeded = await route.attempt(async (connection) => {
        await this.#renew(connection);
        for (const lease of this.#leases) await this.#use(connection, lease);
        if (context.isRunning() && this.#leases.size < leaseCount) await this.#grant(connection);
      });
      if (this.#prng.below(10) === 0) route.disconnect();
      await hold(hasSucceeded ? tickMs : 0, context.signal);
    }
  }

  async #grant(connection: GrpcConnection): Promise<void> {
    const [sentAt, requestedTtl] = [systemClock.now(), choose(this.#prng, ttlSecondsChoices)];
    const { id, ttl } = await connection.call(
      'leaseGrant',
      { ttl: requestedTtl },
      this.#context.timeoutMs,
    );
    const lease = new LeaseRecord(id, 1_000 * Math.max(ttl, requestedTtl), sentAt);
    this.#records.set(id, lease);
    this.#leases.add(lease);
  }

  async #renew(connection: GrpcConnection): Promise<void> {
    const context = this.#context;
    const kept = [...this.#leases].filter(({ state }) => state === 'kept');
    const leases = kept.toSpliced(
      this.#prng.below(kept.length + 1),
      0,
      ...[this.#endedLease ?? []].flat(),
    );
    if (leases.length === 0) return;
    const sentAt = systemClock.now();
    const responses = await connection
      .exchange(
        'leaseKeepAlive',
        leases.map(({ id }) => ({ id })),
        context.timeoutMs,
      )
      .catch((error: unknown) => {
        for (const lease of kept) lease.hasUnknownRenewal = true;
        throw error;
      });
    // A real etcd renews without a quorum, so a deposed leader may give wrong responses.
    if (context.options.isRealEtcd) return;
    const request = `a renewal via ${connection.node}`;
    for (const lease of leases) {
      const ttl = responses.find(({ id }) => id === lease.id)?.ttl;
      if (ttl === 0) context.report(lease.markGone(systemClock.now()));
      else if (ttl === lease.ttlMs / 1_000)
        context.report(lease.markAlive(request, sentAt) ?? lease.restart(sentAt, request));
      else
        context.report(
          `${request} of ${lease.name} got ${ttl === undefined ? 'no response' : `a TTL of ${ttl} s`}`,
        );
    }
  }

  async #use(connection: GrpcConnection, lease: LeaseRecord): Promise<void> {
    const context = this.#context;
    const action = this.#prng.below(20);
    if (lease.state === 'kept' && (action <= 2 || !context.isRunning())) {
      const mayExpire = action > 0 && context.isRunning() && !lease.hasUnknownRenewal;
      lease.state = mayExpire ? 'abandoned' : 'revoked';
    }
    try {
      if (lease.goneAt !== undefined) await this.#forget(connection, lease);
      else if (lease.state === 'revoked') await this.#revoke(connection, lease);
      else if (lease.state === 'abandoned') await this.#awaitExpiry(connection, lease);
      else if (action <= 7) await this.#readTimeToLive(connection, lease);
      else if (action <= 11) await this.#changeKey(connection);
      else await this.#attachKey(connection, lease, this.#chooseKey());
    } catch (error) {
      if (!isCallError(error, failures.leaseNotFound)) throw error;
      context.report(lease.markGone(systemClock.now()));
    }
  }

  async #revoke(connection: GrpcConnection, lease: LeaseRecord): Promise<void> {
    await connection.call('leaseRevoke', { id: lease.id }, this.#context.timeoutMs);
    lease.markGone(systemClock.now());
  }

  /** Verifies that the lease's keys have gone with it. */
  async #forget(connection: GrpcConnection, lease: LeaseRecord): Promise<void> {
    const { ledger } = this.#context;
    const range = { key: this.#chooseKey() };
    const revision = await this.#context.read(connection, range, this.#context.timeoutMs);
    ledger.expect(revision, revision, () => findOrphan(ledger, lease, revision));
    this.#leases.delete(lease);
    this.#endedLease = lease;
  }

  async #awaitExpiry(connection: GrpcConnection, lease: LeaseRecord): Promise<void> {
    const context = this.#context;
    const { leader, raftTerm } = await connection.call('status', {}, this.#context.timeoutMs);
    const term = await this.#attachKey(connection, lease, `${this.#directory}/abandoned`);
    context.report(lease.countSurvival(term, systemClock.now()));
    if (!context.options.restartsLeases || leader === 0n) return;
    // The lease has reached this leader's term. The election came after each write of an earlier term was sent.
    for (const [writeTerm, sentAt] of context.lastWriteByTerm) {
      if (writeTerm < raftTerm)
        context.report(
          lease.restart(sentAt, `the election for term ${raftTerm}, which must restart that time`),
        );
    }
  }

  /** Returns the Raft term of the response. */
  async #attachKey(connection: GrpcConnection, lease: LeaseRecord, key: string): Promise<number> {
    const context = this.#context;
    const sentAt = systemClock.now();
    const requestPut = { key, value: context.createValue(this.#prng), lease: lease.id };
    const header = await context.transact(
      connection,
      { success: [{ requestPut }] },
      this.#context.timeoutMs,
    );
    context.report(lease.markAlive(`a put via ${connection.node}`, sentAt));
    return header.raftTerm;
  }

  /** Overwrites a key with or without its lease, or deletes it. */
  async #changeKey(connection: GrpcConnection): Promise<void> {
    const [context, key] = [this.#context, this.#chooseKey()];
    const value = context.createValue(this.#prng);
    const success = choose<readonly Operation[]>(this.#prng, [
      [{ requestPut: { key, value } }],
      [{ requestPut: { key, value, ignoreLease: true } }],
      [{ requestDeleteRange: { key } }, { requestPut: { key: `${this.#directory}/log`, value } }],
    ]);
    await context
      .transact(connection, { success }, this.#context.timeoutMs)
      .catch((error: unknown) => {
        if (!isCallError(error, failures.keyNotFound)) throw error;
      });
  }

  async #readTimeToLive(connection: GrpcConnection, lease: LeaseRecord): Promise<void> {
    const context = this.#context;
    const { ledger, options } = context;
    // A real etcd responds from its leader's memory, which need not be up to date.
    if (options.isRealEtcd) return;
    const [newestBefore, { earliestExpiry }] = [ledger.newest, lease];
    const request = { id: lease.id, keys: true };
    const response = await connection.call('leaseTimeToLive', request, this.#context.timeoutMs);
    const { ttl, grantedTtl, keys } = response;
    const { revision } = requireHeader(response.header);
    const subject = `a TimeToLive of ${lease.name} via ${connection.node}`;
    context.requireRevision(subject, revision, newestBefore);
    if (ttl === -1) {
      context.report(lease.markGone(systemClock.now()));
      return;
    }
    const leftMin = Math.floor((earliestExpiry - systemClock.now()) / 1_000);
    if (1_000 * grantedTtl !== lease.ttlMs || ttl < leftMin || ttl > 2 * grantedTtl)
      context.report(
        `${subject} returned ${ttl} of ${grantedTtl} s, instead of at least ${leftMin} of ${lease.ttlMs / 1_000} s`,
      );
    ledger.expect(revision, revision, () => {
      const difference = findDifference(keys.toSorted(), listKeys(ledger, lease, revision));
      return difference && `${subject} at revision ${revision} listed ${difference}`;
    });
  }

  #chooseKey(): string {
    return `${this.#directory}/k${this.#prng.below(keyCount)}`;
  }
}
