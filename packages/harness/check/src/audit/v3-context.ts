// What the audited v3 clients share, and how they send and verify a request of the KV service.
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { failures } from '@corral/v3-protocol';
import type { StoreAddress } from '../workload/options.js';
import { AuditContext, longTimeoutMs, writeTimeoutMs } from './context.js';
import { GrpcRoute, isCallError } from './grpc-connection.js';
import type { GrpcConnection, RequestOf, ResponseOf } from './grpc-connection.js';
import { describeChange, findDifference } from './ledger.js';
import { describeResponse, evaluateTxn, toEntry, toPrefixRange } from './v3-model.js';
import type { Txn, TxnResponse } from './v3-model.js';

type Header = NonNullable<ResponseOf<'txn'>['header']>;

export class V3Context extends AuditContext {
  /** The highest revisions for which a compaction has been requested, and acknowledged. */
  readonly compaction = { requested: 0, acknowledged: 0 };
  /** For each Raft term, when the last write that was acknowledged in that term had been sent. */
  readonly lastWriteByTerm = new Map<number, number>();

  /** The timeout of a request that a client can repeat elsewhere. At the end, an overloaded machine gets more time. */
  get timeoutMs(): number {
    return this.isRunning() ? writeTimeoutMs : longTimeoutMs;
  }

  connect(prng: Prng, nodes: readonly StoreAddress[] = this.nodes): GrpcRoute {
    return new GrpcRoute(nodes, prng, this.signal);
  }

  /** Whether the state at `revision` may have been discarded. */
  mayBeCompacted(revision: number): boolean {
    return this.options.retainedRevisions === undefined || revision < this.compaction.requested;
  }

  async restartLedger(connection: GrpcConnection): Promise<void> {
    const range = toPrefixRange(this.options.directory);
    const { header, kvs } = await connection.call('range', range, longTimeoutMs);
    this.ledger.restart(header?.revision ?? 0, kvs.map(toEntry));
  }

  /** Sends a linearizable transaction, or its only operation as a plain request. */
  async transact(
    connection: GrpcConnection,
    txn: Txn,
    timeoutMs: number | undefined,
  ): Promise<Header> {
    const { ledger } = this;
    const [newestBefore, sentAt] = [ledger.newest, systemClock.now()];
    const { header, ...response } = await send(connection, txn, timeoutMs);
    const { revision, raftTerm } = requireHeader(header);
    const isWrite = [txn.success ?? [], txn.failure ?? []]
      .flat()
      .some(({ requestRange }) => requestRange === undefined);
    if (isWrite)
      this.lastWriteByTerm.set(raftTerm, Math.max(sentAt, this.lastWriteByTerm.get(raftTerm) ?? 0));
    const request = `a v3 ${isWrite ? 'write' : 'read-only transaction'} via ${connection.node}`;
    this.requireRevision(request, revision, newestBefore);
    const actual = describeResponse(response);
    ledger.expect(revision - 1, revision, () => {
      // A request without an effect is served at the revision of an earlier write.
      const atRevision = evaluateTxn(ledger.getState(revision), txn, revision + 1);
      const asRead = findDifference(actual, atRevision.response);
      if (atRevision.changes.length === 0 && asRead === undefined) return undefined;
      const { response: expected, changes } = evaluateTxn(
        ledger.getState(revision - 1),
        txn,
        revision,
      );
      const subject = `${request} at revision ${revision}`;
      if (changes.length === 0)
        return `${subject} returned ${asRead ?? 'a success, but had no effect'}`;
      if (revision === newestBefore) return `${subject} reused the revision of an earlier write`;
      const wrongResponse = findDifference(actual, expected);
      if (wrongResponse !== undefined) return `${subject} returned ${wrongResponse}`;
      const wrongChange = findDifference(
        ledger.listChanges(revision, revision).map(describeChange),
        changes.map(describeChange),
      );
      return wrongChange && `${subject} was acknowledged, but a watch reported ${wrongChange}`;
    });
    return requireHeader(header);
  }

  /** Sends a read, which may be serializable or at a past revision. Returns the member's revision. */
  async read(
    connection: GrpcConnection,
    range: RequestOf<'range'>,
    timeoutMs: number | undefined,
  ): Promise<number> {
    const { ledger } = this;
    const { revision: past, serializable = false } = range;
    const [newestBefore, compactedBefore] = [ledger.newest, this.compaction.acknowledged];
    const kind = serializable ? 'serializable' : 'linearizable';
    const request = `a ${kind} v3 read of ${range.key ?? ''}${past === undefined ? '' : ` as of revision ${past}`} via ${connection.node}`;
    const { header, ...responseRange } = await connection
      .call('range', range, timeoutMs)
      .catch((error: unknown) => {
        if (isCallError(error, failures.compacted) && !this.mayBeCompacted(past ?? Infinity))
          this.report(`${request} was rejected as compacted, but that revision had been kept`);
        if (isCallError(error, failures.futureRevision) && !serializable)
          this.report(`${request} was rejected as being in the future, but that revision existed`);
        throw error;
      });
    const { revision } = requireHeader(header);
    ledger.observe(revision);
    if (!serializable) this.requireRevision(request, revision, newestBefore);
    const at = past ?? revision;
    if (!serializable && at < compactedBefore)
      this.report(`${request} succeeded after a compaction at revision ${compactedBefore}`);
    const actual = describeResponse({ succeeded: true, responses: [{ responseRange }] });
    ledger.expect(at, at, () => {
      const expected = evaluateTxn(ledger.getState(at), { success: [{ requestRange: range }] }, 0);
      const difference = findDifference(actual, expected.response);
      return difference && `${request}, served at revision ${revision}, returned ${difference}`;
    });
    return revision;
  }
}

export function requireHeader(header: Header | undefined): Header {
  if (header === undefined) throw new Error('a v3 response has no header');
  return header;
}

async function send(
  connection: GrpcConnection,
  txn: Txn,
  timeoutMs: number | undefined,
): Promise<TxnResponse & { readonly header: Header | undefined }> {
  const [operation, ...others] = txn.success ?? [];
  const { requestPut, requestDeleteRange } =
    txn.compare === undefined && others.length === 0 ? (operation ?? {}) : {};
  if (requestPut !== undefined) {
    const responsePut = await connection.call('put', requestPut, timeoutMs);
    return { header: responsePut.header, succeeded: true, responses: [{ responsePut }] };
  }
  if (requestDeleteRange === undefined) return connection.call('txn', txn, timeoutMs);
  const responseDeleteRange = await connection.call('deleteRange', requestDeleteRange, timeoutMs);
  const { header } = responseDeleteRange;
  return { header, succeeded: true, responses: [{ responseDeleteRange }] };
}
