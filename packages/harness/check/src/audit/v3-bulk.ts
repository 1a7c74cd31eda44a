// The audited v3 clients that work in bulk, so that the store splits its indexes, responses and expiries into parts.
// Their keys are outside the ledger's directory. Each has one writer, which therefore knows the expected state.
import type { Prng } from '@corral/kit';
import { failures } from '@corral/v3-protocol';
import { hold } from '../workload/waits.js';
import { longTimeoutMs } from './context.js';
import type { AuditClient } from './context.js';
import { CallError, isCallError } from './grpc-connection.js';
import type { GrpcConnection } from './grpc-connection.js';
import { describeChange, findDifference } from './ledger.js';
import type { Change, Entry } from './ledger.js';
import { requireHeader } from './v3-context.js';
import type { V3Context } from './v3-context.js';
import { describeResponse, evaluateTxn, toChange, toPrefixRange } from './v3-model.js';
import type { KeyRange, Operation } from './v3-model.js';

const [jobPauseMs, burstPauseMs, expiryPauseMs] = [1_500, 2_500, 200];
/** The most puts in a transaction, and lease requests in flight. */
const chunkSize = 60;
/** The lease of a job must outlast every outage. */
const [jobTtlSeconds, burstTtlSeconds] = [86_400, 2];

/** Loads many keys, lists them in pages, deletes a range of them, replays their history, and removes the rest. */
export function createBulkWriter(context: V3Context): AuditClient {
  const directory = `${context.options.directory}-bulk`;
  return {
    unfinished: 'a v3 request for many keys hangs',
    async run(prng) {
      using route = context.connect(prng);
      // The pauses let the keys meet faults and snapshots. Each step may go to another node.
      const list = async (job: BulkJob): Promise<void> => {
        await context.pause(prng, jobPauseMs);
        route.disconnect();
        while (context.isRunning() && !(await route.attempt(job.list))) continue;
      };
      const run = async (step: (connection: GrpcConnection) => Promise<void>): Promise<boolean> =>
        context.isRunning() && route.attempt(step);
      const shared: SharedByJobs = { directory, leases: new Set(), putsPerTxn: chunkSize };
      for (let count = 0; context.isRunning(); count += 1) {
        // A failed write may still take effect, so it ends the job, and the next job has other keys.
        const job = new BulkJob(context, shared, count, prng);
        if (!(await run(job.load))) {
          await context.pause(prng, jobPauseMs);
          continue;
        }
        await list(job);
        if (!(await run(job.deletePart))) continue;
        await list(job);
        if (await run(job.replay)) await run(job.removeRest);
      }
    },
  };
}

type SharedByJobs = {
  readonly directory: string;
  /** The leases that have yet to be revoked. */
  readonly leases: Set<bigint>;
  /** This is halved until the members' `--max-txn-ops` allows it. */
  putsPerTxn: number;
};

class BulkJob {
  readonly #context: V3Context;
  readonly #shared: SharedByJobs;
  readonly #directory: string;
  readonly #prng: Prng;
  readonly #keyCount: number;
  readonly #changes: Change[] = [];
  #lease = 0n;

  constructor(context: V3Context, shared: SharedByJobs, count: number, prng: Prng) {
    this.#context = context;
    this.#shared = shared;
    this.#directory = `${shared.directory}/${String(count).padStart(8, '0')}`;
    this.#prng = prng;
    const { bulkKeysMax } = context.options.settings;
    this.#keyCount = bulkKeysMax - prng.below(Math.ceil(bulkKeysMax / 2));
  }

  /** First removes what failed jobs have left. */
  readonly load = async (connection: GrpcConnection): Promise<void> => {
    const [{ timeoutMs }, shared] = [this.#context, this.#shared];
    const earlierJobs = { key: `${shared.directory}/`, rangeEnd: this.#directory };
    await connection.call('deleteRange', earlierJobs, timeoutMs);
    await this.#revokeLeases(connection);
    if (this.#prng.below(2) === 0) {
      this.#lease = (await connection.call('leaseGrant', { ttl: jobTtlSeconds }, timeoutMs)).id;
      shared.leases.add(this.#lease);
    }
    const indexes = Array.from({ length: this.#keyCount }, (_, i) => i);
    try {
      for (const chunk of toChunks(indexes, shared.putsPerTxn)) await this.#put(connection, chunk);
    } catch (error) {
      if (isCallError(error, failures.tooManyOperations))
        shared.putsPerTxn = Math.ceil(shared.putsPerTxn / 2);
      throw error;
    }
  };

  /** Reads the newest state, or one during the job, as Kubernetes does: in pages at one revision. */
  readonly list = async (connection: GrpcConnection): Promise<void> => {
    const [context, prng] = [this.#context, this.#prng];
    const past = this.#changes[prng.below(2 * this.#changes.length)]?.revision;
    const state = this.#getState(past);
    const limit = Math.ceil(this.#keyCount / (1 + prng.below(4)));
    let range = { ...toPrefixRange(this.#directory), limit, revision: past };
    for (let hasMore = true; hasMore;) {
      const { header, ...responseRange } = await connection.call('range', range, context.timeoutMs);
      const expected = evaluateTxn(state, { success: [{ requestRange: range }] }, 0).response;
      const actual = describeResponse({ succeeded: true, responses: [{ responseRange }] });
      if (!this.#verify(`a v3 read via ${connection.node}`, actual, expected)) return;
      const revision = range.revision ?? requireHeader(header).revision;
      range = { ...range, key: `${responseRange.kvs.at(-1)?.key}\0`, revision };
      hasMore = responseRange.more;
    }
  };

  readonly deletePart = (connection: GrpcConnection): Promise<void> => {
    const [key, rangeEnd] = [0, 1].map(() => this.#toKey(this.#prng.below(this.#keyCount))).sort();
    const range: KeyRange =
      this.#prng.below(2) === 0 ? { key, rangeEnd } : { ...toPrefixRange(this.#directory), key };
    return this.#write(connection, [
      { requestDeleteRange: { ...range, prevKv: this.#prng.below(4) === 0 } },
    ]);
  };

  readonly replay = async (connection: GrpcConnection): Promise<void> => {
    // With a final put, the loss of the deletion's events is a gap instead of a timeout.
    await this.#put(connection, [0]);
    const startRevision = this.#changes[this.#prng.below(this.#changes.length)]?.revision ?? 0;
    const expected = this.#changes.filter(({ revision }) => revision >= startRevision);
    const stream = connection.open('watch', longTimeoutMs);
    stream.send({ createRequest: { ...toPrefixRange(this.#directory), startRevision } });
    const subject = `a v3 watch via ${connection.node}`;
    let remaining = expected;
    for await (const { events, canceled, cancelReason } of stream.responses) {
      if (canceled) throw new CallError(cancelReason);
      const actual = events.map(toChange);
      const to = actual.at(-1)?.revision ?? 0;
      const due = remaining.filter(({ revision }) => revision <= to);
      remaining = remaining.slice(due.length);
      const isCorrect = this.#verify(subject, actual.map(describeChange), due.map(describeChange));
      if (!isCorrect || remaining.length === 0) return;
    }
  };

  readonly removeRest = async (connection: GrpcConnection): Promise<void> => {
    const range = toPrefixRange(this.#directory);
    const { timeoutMs } = this.#context;
    if (this.#lease === 0n) await this.#write(connection, [{ requestDeleteRange: range }]);
    else await this.#revokeLeases(connection);
    const { kvs } = await connection.call('range', { ...range, limit: 1 }, timeoutMs);
    const subject = `after the ${this.#lease === 0n ? 'deletion' : 'revocation'}, a v3 read via ${connection.node}`;
    this.#verify(
      subject,
      kvs.map(({ key }) => key),
      [],
    );
  };

  async #revokeLeases(connection: GrpcConnection): Promise<void> {
    for (const id of this.#shared.leases) {
      await revoke(this.#context, connection, id);
      this.#shared.leases.delete(id);
    }
  }

  #put(connection: GrpcConnection, indexes: readonly number[]): Promise<void> {
    const puts = indexes.map((i) => ({ key: this.#toKey(i), value: `b${i}`, lease: this.#lease }));
    return this.#write(
      connection,
      puts.map((requestPut) => ({ requestPut })),
    );
  }

  async #write(connection: GrpcConnection, success: readonly Operation[]): Promise<void> {
    const { header, ...response } = await connection.call(
      'txn',
      { success },
      this.#context.timeoutMs,
    );
    const expected = evaluateTxn(this.#getState(), { success }, requireHeader(header).revision);
    this.#changes.push(...expected.changes);
    this.#verify(
      `a v3 write via ${connection.node}`,
      describeResponse(response),
      expected.response,
    );
  }

  #getState(revision = Infinity): Map<string, Entry> {
    const state = new Map<string, Entry>();
    for (const { key, entry } of this.#changes.filter((change) => change.revision <= revision)) {
      if (entry === undefined) state.delete(key);
      else state.set(key, entry);
    }
    return state;
  }

  #verify(subject: string, actual: readonly string[], expected: readonly string[]): boolean {
    const difference = findDifference(actual, expected);
    this.#context.ledger.verifiedCount += 1;
    this.#context.report(
      difference &&
        `${subject} of the ${this.#keyCount} keys in ${this.#directory} returned ${difference}`,
    );
    return difference === undefined;
  }

  /** The digits are reversed, so that consecutive keys are inserted all over the range. */
  #toKey(index: number): string {
    return `${this.#directory}/${String(index).split('').toReversed().join('')}`;
  }
}

/** Grants many short leases at once, and revokes some. At the end, all others must have expired. */
export function createLeaseBurster(context: V3Context): AuditClient {
  const granted = new Set<bigint>();
  const grant = async (connection: GrpcConnection, isRevoked: boolean): Promise<void> => {
    const { id } = await connection.call('leaseGrant', { ttl: burstTtlSeconds }, context.timeoutMs);
    if (granted.has(id))
      context.report(`${connection.node} granted lease ${id.toString(16)} again`);
    granted.add(id);
    if (isRevoked) await revoke(context, connection, id);
  };
  return {
    unfinished: 'leases without renewals have not expired',
    async run(prng) {
      using route = context.connect(prng);
      while (context.isRunning()) {
        const length = 1 + prng.below(Math.ceil(context.options.settings.bulkKeysMax / 4));
        await route.attempt(async (connection) => {
          for (const chunk of toChunks(
            Array.from({ length }, () => prng.below(4) === 0),
            chunkSize,
          ))
            await Promise.all(chunk.map((isRevoked) => grant(connection, isRevoked)));
        });
        await context.pause(prng, burstPauseMs);
      }
      await route.retry(async (connection) => {
        const isLeft = async (): Promise<boolean> =>
          (await connection.call('leaseLeases', {}, longTimeoutMs)).leases.some(({ id }) =>
            granted.has(id),
          );
        while (await isLeft()) await hold(expiryPauseMs, context.signal);
      });
    },
  };
}

async function revoke(context: V3Context, connection: GrpcConnection, id: bigint): Promise<void> {
  await connection.call('leaseRevoke', { id }, context.timeoutMs).catch((error: unknown) => {
    if (!isCallError(error, failures.leaseNotFound)) throw error;
  });
}

function toChunks<T>(items: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, i) =>
    items.slice(i * size, (i + 1) * size),
  );
}
