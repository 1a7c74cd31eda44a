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
import { answerJson, ask, etcd, readStream, requestJson, startEtcd } from './support/gateway.js';

const hasEtcd = existsSync(etcd);
if (!hasEtcd) console.log(`mvcc: no ${etcd} found, skipping the comparison`);

const texts: Partial<Record<MvccError, string>> = {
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
  const seed = fc.sample(fc.nat(), 1)[0]!;
  const url = await startEtcd();
  const store = new MvccStore();

  for (const [at, one] of fc.sample(request, { seed, numRuns: 500 }).entries()) {
    const { ours, path, body } = run(store, one);
    expect({ seed, at, body, answer: await ask(url, path, body) }).toEqual({
      seed,
      at,
      body,
      answer: ours,
    });
  }

  for (const ID of ids) {
    const theirs = await ask(url, 'lease/timetolive', { ID: String(ID), keys: true });
    const { keys = [] } = theirs as { keys?: string[] };
    const texts = keys.map((key) => Buffer.from(key, 'base64').toString('latin1'));
    expect([seed, ID, texts.sort()]).toEqual([seed, ID, [...(store.lease(ID)?.keys ?? [])].sort()]);
  }
  expect([seed, await historyOf(url, store)]).toEqual([seed, ourHistory(store)]);
});

const everything = { key: '\0', rangeEnd: '\0', filters: [], prevKv: true };
/** Start after the compacted revision, because etcd 3.4 drops the deletions of that revision. */
const oldest = (store: MvccStore): number => Math.max(store.compactRevision + 1, 1);

function ourHistory(store: MvccStore): unknown[] {
  const listener = { onEvents: () => undefined, onBehind: () => undefined };
  const watcher = store.watch({ ...everything, startRevision: oldest(store) }, listener);
  const reading = watcher.read(Infinity);
  if (reading.kind === 'compacted') throw new Error('the compacted revision cannot be watched');
  return reading.events.map(({ type, ...event }) => ({
    ...(type === 1 ? { type: 'DELETE' } : {}),
    ...(answerJson(event) as object),
  }));
}

/** Returns etcd's events up to the current revision. */
async function historyOf(url: string, store: MvccStore): Promise<unknown[]> {
  const events: { kv: { mod_revision: string } }[] = [];
  // Nothing has changed since the compaction, so an etcd watch would block.
  if (oldest(store) > store.revision) return events;
  const createRequest = { ...everything, startRevision: oldest(store) };
  await readStream(`${url}/watch`, { createRequest }, (result) => {
    events.push(...((result.events ?? []) as typeof events));
    return events.at(-1)?.kv.mod_revision === String(store.revision) ? 'done' : 'more';
  });
  return events;
}

type Asked = { readonly ours: unknown; readonly path: string; readonly body: unknown };

/** Applies a request to our store. Returns our response, and the path and body of the equivalent etcd request. */
function run(store: MvccStore, one: Request): Asked {
  switch (one.kind) {
    case 'put':
      return {
        ours: plain(store.put(one.request)),
        path: 'kv/put',
        body: requestJson(one.request),
      };
    case 'deleteRange': {
      const ours = plain(store.deleteRange(one.request));
      return { ours, path: 'kv/deleterange', body: requestJson(one.request) };
    }
    case 'range': {
      const recent = recentRange(store, one.request);
      return { ours: plain(store.range(recent)), path: 'kv/range', body: requestJson(recent) };
    }
    case 'txn': {
      const recent = recentTxn(store, one.request);
      // etcd crashes on a put with ignoreValue for a key that the same transaction has just deleted.
      if (ignores(recent))
        return run(store, { kind: 'txn', request: { ...recent, success: [], failure: [] } });
      const error = checkTxn(recent, 128);
      const ours = error === undefined ? plain(store.txn(recent)) : texts[error];
      return { ours, path: 'kv/txn', body: requestJson(recent) };
    }
    case 'compact': {
      const revision = store.revision + 1 - one.back;
      const ours = plain(store.compact(revision));
      store.continueCompaction(3);
      return { ours, path: 'kv/compaction', body: { revision } };
    }
    case 'grant': {
      const result = store.grant(one.id, 9000);
      const { revision } = store;
      const granted = { header: { revision: String(revision) }, ID: String(one.id), TTL: '9000' };
      const body = { ID: String(one.id), TTL: 9000 };
      return { ours: result.ok ? granted : plain(result), path: 'lease/grant', body };
    }
    case 'revoke': {
      const ours = plain(store.revoke([one.id]));
      return { ours, path: 'lease/revoke', body: { ID: String(one.id) } };
    }
  }
}

const plain = (result: Result<object>): unknown =>
  result.ok ? answerJson(result.response) : texts[result.error];

/** Maps a small number to a revision near the current one. */
const near = (store: MvccStore, back: number): number =>
  back === 0 ? 0 : Math.max(store.revision + 2 - back, 1);

function recentRange(store: MvccStore, asked: RangeRequest): RangeRequest {
  return {
    ...asked,
    // etcd applies the limit before sorting if a sort target is given without an order.
    limit: asked.sortOrder === 0 && asked.sortTarget !== 0 ? 0 : asked.limit,
    revision: near(store, asked.revision),
    minModRevision: near(store, asked.minModRevision),
    maxModRevision: near(store, asked.maxModRevision),
    minCreateRevision: near(store, asked.minCreateRevision),
    maxCreateRevision: near(store, asked.maxCreateRevision),
  };
}

function recentTxn(store: MvccStore, { compare, success, failure }: TxnRequest): TxnRequest {
  const recent = (operation: RequestOp): RequestOp => {
    const { requestRange, requestTxn } = operation;
    if (requestRange !== undefined) return { requestRange: recentRange(store, requestRange) };
    return requestTxn === undefined ? operation : { requestTxn: recentTxn(store, requestTxn) };
  };
  return {
    compare: compare.map((one) => withOneTarget(store, one)),
    success: success.map(recent),
    failure: failure.map(recent),
  };
}

/** True if the transaction has both an open-ended deletion and a put that ignores its value or lease. */
function ignores(request: TxnRequest): boolean {
  const text = JSON.stringify(answerJson(request));
  return (
    text.includes('"ignore_') && /"request_delete_range":\{[^}]*"range_end":"AA=="/u.test(text)
  );
}

/** The protocol allows only one comparison value, so clear the others. */
function withOneTarget(store: MvccStore, asked: Compare): Compare {
  const { result, target, key, rangeEnd } = asked;
  const none = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
  const values = [
    { version: asked.version },
    { createRevision: near(store, asked.createRevision) },
    { modRevision: near(store, asked.modRevision) },
    { value: asked.value },
    { lease: asked.lease },
  ];
  return { ...none, result, target, key, rangeEnd, ...values[target] };
}
