// The audited v3 clients that write, read and compact. Writers move between the nodes. Readers stay with one node
// and have no timeout, so that every member has reads waiting when an election ends.
import type { Prng } from '@corral/kit';
import { choose } from '@corral/kit';
import { failures } from '@corral/v3-protocol';
import type { StoreAddress } from '../workload/options.js';
import { groupCount, keysPerGroup, longTimeoutMs } from './context.js';
import type { AuditClient } from './context.js';
import { isCallError } from './grpc-connection.js';
import type { GrpcConnection, RequestOf } from './grpc-connection.js';
import type { V3Context } from './v3-context.js';
import {
  compareResults,
  compareTargets,
  sortOrders,
  sortTargets,
  toPrefixRange,
} from './v3-model.js';
import type { KeyRange, Operation, Txn } from './v3-model.js';

const [writePauseMs, readPauseMs, compactionPauseMs] = [50, 100, 1_500];
/** A member retries a lost read within an election timeout, so one that this many have overtaken is forgotten. */
const overtakingReadsMax = 50;
/** The impatient client moves to another node after this many requests. */
const impatientRequestCount = 20;

export function createV3Writer(context: V3Context): AuditClient {
  return {
    unfinished: 'a v3 write hangs',
    async run(prng) {
      using route = context.connect(prng);
      while (context.isRunning()) {
        const batch = Array.from({ length: context.chooseBatchSize(prng) }, () =>
          generateWrite(context, prng),
        );
        await route.attempt((connection) =>
          Promise.all(batch.map((txn) => context.transact(connection, txn, context.timeoutMs))),
        );
        if (prng.below(50) === 0) route.disconnect();
        await context.pause(prng, writePauseMs);
      }
    },
  };
}

/** Cancels many of its requests. The responses that it does get, and those of the other clients, must still be correct. */
export function createImpatientV3Client(context: V3Context): AuditClient {
  return {
    unfinished: 'a canceled v3 request hangs',
    async run(prng) {
      while (context.isRunning()) {
        // A route with one node keeps its connection after a timeout.
        using route = context.connect(prng, [choose(prng, context.nodes)]);
        for (let count = 0; count < impatientRequestCount && context.isRunning(); count += 1) {
          const timeoutMs = context.choosePatienceMs(prng);
          await route.attempt((connection) =>
            prng.below(2) === 0
              ? context.read(connection, generateRead(context, prng), timeoutMs)
              : context.transact(connection, generateWrite(context, prng), timeoutMs),
          );
          await context.pause(prng, readPauseMs);
        }
      }
    },
  };
}

/** At the end, the node must serve both of the client's read loops, and the largest value. */
export function createV3Reader(context: V3Context, node: StoreAddress): AuditClient {
  return {
    unfinished: `${node.name} does not serve gRPC requests`,
    async run(prng) {
      using route = context.connect(prng, [node]);
      /** For each linearizable read in flight, how many later ones have succeeded on its connection. */
      const inFlight = new Set<{ readonly connection: GrpcConnection; overtakenBy: number }>();
      const readLinearizably = async (connection: GrpcConnection, send: () => Promise<unknown>) => {
        const [earlier, read] = [[...inFlight], { connection, overtakenBy: 0 }];
        inFlight.add(read);
        await send().finally(() => inFlight.delete(read));
        for (const other of earlier.filter((entry) => entry.connection === connection)) {
          other.overtakenBy += 1;
          if (other.overtakenBy === overtakingReadsMax)
            context.report(
              `a linearizable v3 read via ${node.name} hangs, although ${overtakingReadsMax} later ones on its connection have succeeded`,
            );
        }
      };
      const runLoop = async (loopPrng: Prng): Promise<void> => {
        while (context.isRunning()) {
          await route.attempt((connection) => {
            const range = generateRead(context, loopPrng);
            const kind = loopPrng.below(8);
            if (kind === 0)
              return context.read(connection, { ...range, serializable: true }, undefined);
            if (kind === 1) {
              const reads = [range, generateRead(context, loopPrng)];
              const txn = { success: reads.map((requestRange) => ({ requestRange })) };
              return readLinearizably(connection, () =>
                context.transact(connection, txn, undefined),
              );
            }
            const revision = kind <= 3 ? choosePastRevision(context, loopPrng) : undefined;
            return readLinearizably(connection, () =>
              context.read(connection, { ...range, revision }, undefined),
            );
          });
          await context.pause(loopPrng, readPauseMs);
        }
      };
      const loops = [runLoop(prng.fork('first')), runLoop(prng.fork('second'))];
      // Keep the route until both loops have ended, even if one rejects.
      await Promise.allSettled(loops);
      await Promise.all(loops);
      await route.retry(async (connection) => {
        const requestPut = { key: context.chooseKey(prng), value: context.createValue(prng, true) };
        await context.transact(connection, { success: [{ requestPut }] }, longTimeoutMs);
        await context.read(connection, { key: requestPut.key }, longTimeoutMs);
      });
    },
  };
}

/** Compacts as Kubernetes does, but often, and never beyond the ledger. At the end, a compaction must succeed. */
export function createCompactor(context: V3Context, retainedRevisions: number): AuditClient {
  const { ledger, compaction, options } = context;
  const compact = async (connection: GrpcConnection, prng: Prng): Promise<void> => {
    const keptMax = Math.min(retainedRevisions, (ledger.revision - ledger.firstRevision) / 2);
    // Choose a revision with events, because a watch that starts exactly there must still get them.
    const revision = ledger.listChanges(0, ledger.revision - keptMax).at(-1)?.revision ?? 0;
    if (revision <= compaction.acknowledged) return;
    const isRetry = revision === compaction.requested;
    compaction.requested = revision;
    await connection
      .call('compact', { revision, physical: prng.below(2) === 0 }, context.timeoutMs)
      .catch((error: unknown) => {
        if (!isRetry || !isCallError(error, failures.compacted)) throw error;
      });
    compaction.acknowledged = revision;
    // These reads have no other purpose than their verification, in which the second must be rejected.
    for (const past of [revision, revision - 1])
      await context
        .read(connection, { ...generateRange(context, prng), revision: past }, context.timeoutMs)
        .catch((error: unknown) => {
          if (!isCallError(error, failures.compacted)) throw error;
        });
  };
  return {
    unfinished: 'no member acknowledges a compaction',
    async run(prng) {
      using route = context.connect(prng);
      while (context.isRunning()) {
        if (options.mayCompact()) await route.attempt((connection) => compact(connection, prng));
        await context.pause(prng, compactionPauseMs);
      }
      await route.retry((connection) => compact(connection, prng));
    },
  };
}

/** Returns a recent revision, one at the edge of the last compaction, or any since shortly before that. */
export function choosePastRevision({ ledger, compaction }: V3Context, prng: Prng): number {
  const oldest = Math.max(compaction.acknowledged - 100, ledger.revision - 3_000);
  const revision = choose(prng, [
    ledger.revision - prng.below(20),
    compaction.acknowledged === 0 ? oldest : compaction.acknowledged + 1 - prng.below(3),
    oldest + prng.below(Math.max(1, ledger.revision - oldest)),
  ]);
  return Math.max(ledger.firstRevision, revision);
}

/** Returns one key, a part of a group, a group, or the whole directory. */
export function generateRange(context: V3Context, prng: Prng): KeyRange {
  const group = prng.below(groupCount);
  return choose(prng, [
    { key: context.chooseKey(prng) },
    generatePartOfGroup(context, prng, group),
    toPrefixRange(context.toGroup(group)),
    toPrefixRange(context.options.directory),
  ]);
}

function generatePartOfGroup(context: V3Context, prng: Prng, group: number): KeyRange {
  const first = prng.below(keysPerGroup - 1);
  const end = first + 1 + prng.below(keysPerGroup - 1 - first);
  return { key: context.toKey(group, first), rangeEnd: context.toKey(group, end) };
}

function generateRead(context: V3Context, prng: Prng): RequestOf<'range'> {
  const limit = prng.below(2) * prng.below(keysPerGroup);
  const sortOrder = choose(prng, Object.values(sortOrders));
  const options = choose<RequestOf<'range'>>(prng, [
    {},
    { limit },
    { limit, keysOnly: true },
    { countOnly: true },
    { limit, sortOrder, sortTarget: choose(prng, Object.values(sortTargets)) },
    { limit, minModRevision: Math.max(1, context.ledger.revision - prng.below(50)) },
  ]);
  return { ...generateRange(context, prng), ...options };
}

function generateWrite(context: V3Context, prng: Prng): Txn {
  const [group, index] = [prng.below(groupCount), prng.below(keysPerGroup)];
  const prevKv = prng.below(2) === 0;
  const put = (offset: number): Operation => ({
    requestPut: {
      key: context.toKey(group, index + offset),
      value: context.createValue(prng),
      prevKv,
    },
  });
  // Delete in another group, because a transaction must not write a key twice.
  const deletion = {
    requestDeleteRange: {
      ...choose(prng, [
        { key: context.toKey(group + 1, index) },
        generatePartOfGroup(context, prng, group + 1),
      ]),
      prevKv,
    },
  };
  const read = { requestRange: generateRead(context, prng) };
  const kind = prng.below(8);
  if (kind === 0) return { success: [deletion] };
  if (kind <= 3) return { success: [put(0)] };
  if (kind === 4) return { success: [put(1), read, deletion, put(0)] };
  if (kind === 5) return { success: [put(0), put(1), put(2), read] };
  const key = context.toKey(group, index);
  const { version = 0, modRevision = 0 } = context.ledger.getState().get(key) ?? {};
  const compare = Array.from({ length: 1 + prng.below(2) }, () => ({
    key,
    result: choose(prng, [compareResults.equal, ...Object.values(compareResults)]),
    ...choose(prng, [
      { target: compareTargets.version, version },
      { target: compareTargets.modRevision, modRevision },
    ]),
  }));
  return { compare, success: [put(0), read], failure: [choose(prng, [read, deletion])] };
}
