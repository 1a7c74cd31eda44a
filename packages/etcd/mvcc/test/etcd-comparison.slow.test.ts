// Sends the same random requests to our store and to a real etcd, both initially empty, and
// compares responses, revisions and events.
import { existsSync } from 'node:fs';
import type {
  Compare,
  DeleteRangeRequest,
  MvccError,
  PutRequest,
  RangeRequest,
  RequestOp,
  Result,
  TxnRequest,
} from '@corral/mvcc';
import { MvccStore, checkTxn } from '@corral/mvcc';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import * as arbitrary from './support/arbitraries.js';
import {
  responseJson,
  post,
  etcdPath,
  readStream,
  requestJson,
  startEtcd,
} from './support/gateway.js';

const hasEtcd = existsSync(etcdPath);
if (!hasEtcd) console.log(`mvcc: no ${etcdPath} found, skipping the comparison`);

const errorMessages: Partial<Record<MvccError, string>> = {
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  duplicateKey: 'etcdserver: duplicate key given in txn request',
  futureRevision: 'etcdserver: mvcc: required revision is a future revision',
  keyNotFound: 'etcdserver: key not found',
  leaseExists: 'etcdserver: lease already exists',
  leaseNotFound: 'etcdserver: requested lease not found',
};

type Request =
  | { kind: 'put'; request: PutRequest }
  | { kind: 'deleteRange'; request: DeleteRangeRequest }
  | { kind: 'txn'; request: TxnRequest }
  | { kind: 'range'; request: RangeRequest }
  | { kind: 'compact'; back: number }
  | { kind: 'grant' | 'revoke'; id: bigint };

const ids = [7n, -8n, 9n];
const id = fc.constantFrom(...ids);
const kind = <Kind extends string>(name: Kind): fc.Arbitrary<Kind> => fc.constant(name);
const { put, deleteRange, txn, range } = arbitrary;
const request: fc.Arbitrary<Request> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: kind('put'), request: put }) },
  { weight: 3, arbitrary: fc.record({ kind: kind('deleteRange'), request: deleteRange }) },
  { weight: 12, arbitrary: fc.record({ kind: kind('txn'), request: txn }) },
  { weight: 8, arbitrary: fc.record({ kind: kind('range'), request: range }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('compact'), back: fc.nat({ max: 12 }) }) },
  { weight: 2, arbitrary: fc.record({ kind: kind('grant'), id }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('revoke'), id }) },
);

it.runIf(hasEtcd)('returns the same responses, revisions and events as a real etcd', async () => {
  const seed = (await fc.sample(fc.nat(), { numRuns: 1 }))[0]!;
  const url = await startEtcd();
  const store = new MvccStore();

  for (const [stepIndex, step] of (await fc.sample(request, { seed, numRuns: 500 })).entries()) {
    const { ours, path, body } = applyStep(store, step);
    expect({ seed, stepIndex, body, response: await post(url, path, body) }).toEqual({
      seed,
      stepIndex,
      body,
      response: ours,
    });
  }

  for (const leaseId of ids) {
    const etcdResponse = await post(url, 'lease/timetolive', { ID: String(leaseId), keys: true });
    const { keys = [] } = etcdResponse as { keys?: string[] };
    const etcdKeys = keys.map((key) => Buffer.from(key, 'base64').toString('latin1'));
    expect([seed, leaseId, etcdKeys.sort()]).toEqual([
      seed,
      leaseId,
      [...(store.lease(leaseId)?.keys ?? [])].sort(),
    ]);
  }
  expect([seed, await readEtcdHistory(url, store)]).toEqual([seed, readOurHistory(store)]);
});

const watchAll = { key: '\0', rangeEnd: '\0', filters: [], prevKv: true };
/**
 * The first revision whose events are compared. The compacted revision is excluded, because etcd
 * 3.4 drops its deletions.
 */
const oldestRevision = (store: MvccStore): number => Math.max(store.compactRevision + 1, 1);

function readOurHistory(store: MvccStore): unknown[] {
  const listener = { onEvents: () => undefined, onBehind: () => undefined };
  const watcher = store.watch({ ...watchAll, startRevision: oldestRevision(store) }, listener);
  const result = watcher.read(Infinity);
  if (result.kind === 'compacted') throw new Error('the compacted revision cannot be watched');
  return result.events.map(({ type, ...event }) => ({
    ...(type === 1 ? { type: 'DELETE' } : {}),
    ...(responseJson(event) as object),
  }));
}

/** Returns etcd's events up to the current revision. */
async function readEtcdHistory(url: string, store: MvccStore): Promise<unknown[]> {
  const events: { kv: { mod_revision: string } }[] = [];
  // Nothing has changed since the compaction, so an etcd watch would block.
  if (oldestRevision(store) > store.revision) return events;
  const createRequest = { ...watchAll, startRevision: oldestRevision(store) };
  await readStream(`${url}/watch`, { createRequest }, (result) => {
    events.push(...((result.events ?? []) as typeof events));
    return events.at(-1)?.kv.mod_revision === String(store.revision) ? 'done' : 'more';
  });
  return events;
}

type Comparison = { readonly ours: unknown; readonly path: string; readonly body: unknown };

/** Applies a request to our store. Returns our response, and the path and body of the equivalent etcd request. */
function applyStep(store: MvccStore, step: Request): Comparison {
  switch (step.kind) {
    case 'put':
      return {
        ours: toGatewayResult(store.put(step.request)),
        path: 'kv/put',
        body: requestJson(step.request),
      };
    case 'deleteRange': {
      const ours = toGatewayResult(store.deleteRange(step.request));
      return { ours, path: 'kv/deleterange', body: requestJson(step.request) };
    }
    case 'range': {
      const recent = recentRange(store, step.request);
      return {
        ours: toGatewayResult(store.range(recent)),
        path: 'kv/range',
        body: requestJson(recent),
      };
    }
    case 'txn': {
      const recent = recentTxn(store, step.request);
      // etcd crashes on a put with ignoreValue for a key that the same transaction has just deleted.
      if (crashesEtcd(recent))
        return applyStep(store, { kind: 'txn', request: { ...recent, success: [], failure: [] } });
      const error = checkTxn(recent, 128);
      const ours = error === undefined ? toGatewayResult(store.txn(recent)) : errorMessages[error];
      return { ours, path: 'kv/txn', body: requestJson(recent) };
    }
    case 'compact': {
      const revision = store.revision + 1 - step.back;
      const ours = toGatewayResult(store.compact(revision));
      store.continueCompaction(3);
      return { ours, path: 'kv/compaction', body: { revision } };
    }
    case 'grant': {
      const result = store.grant(step.id, 9000);
      const { revision } = store;
      const granted = { header: { revision: String(revision) }, ID: String(step.id), TTL: '9000' };
      const body = { ID: String(step.id), TTL: 9000 };
      return { ours: result.ok ? granted : toGatewayResult(result), path: 'lease/grant', body };
    }
    case 'revoke': {
      const ours = toGatewayResult(store.revoke([step.id]));
      return { ours, path: 'lease/revoke', body: { ID: String(step.id) } };
    }
  }
}

const toGatewayResult = (result: Result<object>): unknown =>
  result.ok ? responseJson(result.response) : errorMessages[result.error];

/** Turns a generated offset into a revision near the current one. 0 stays 0, which means "not set". */
const recentRevision = (store: MvccStore, back: number): number =>
  back === 0 ? 0 : Math.max(store.revision + 2 - back, 1);

function recentRange(store: MvccStore, original: RangeRequest): RangeRequest {
  return {
    ...original,
    // Drop the limit if there is a sort target but no sort order. In that case etcd applies the
    // limit before sorting, unlike our store.
    limit: original.sortOrder === 0 && original.sortTarget !== 0 ? 0 : original.limit,
    revision: recentRevision(store, original.revision),
    minModRevision: recentRevision(store, original.minModRevision),
    maxModRevision: recentRevision(store, original.maxModRevision),
    minCreateRevision: recentRevision(store, original.minCreateRevision),
    maxCreateRevision: recentRevision(store, original.maxCreateRevision),
  };
}

function recentTxn(store: MvccStore, { compare, success, failure }: TxnRequest): TxnRequest {
  const toRecent = (operation: RequestOp): RequestOp => {
    const { requestRange, requestTxn } = operation;
    if (requestRange !== undefined) return { requestRange: recentRange(store, requestRange) };
    return requestTxn === undefined ? operation : { requestTxn: recentTxn(store, requestTxn) };
  };
  return {
    compare: compare.map((comparison) => withOneTarget(store, comparison)),
    success: success.map(toRecent),
    failure: failure.map(toRecent),
  };
}

/** True if the transaction has both an open-ended deletion and a put that ignores its value or lease. */
function crashesEtcd(request: TxnRequest): boolean {
  const text = JSON.stringify(responseJson(request));
  return (
    text.includes('"ignore_') && /"request_delete_range":\{[^}]*"range_end":"AA=="/u.test(text)
  );
}

/** Keeps only the comparison value that `target` selects, because the protocol allows just one. */
function withOneTarget(store: MvccStore, original: Compare): Compare {
  const { result, target, key, rangeEnd } = original;
  const zeroValues = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
  const values = [
    { version: original.version },
    { createRevision: recentRevision(store, original.createRevision) },
    { modRevision: recentRevision(store, original.modRevision) },
    { value: original.value },
    { lease: original.lease },
  ];
  return { ...zeroValues, result, target, key, rangeEnd, ...values[target] };
}
