// Computes what a v3 transaction must return and change in a given state. It shares no code with the store, so
// that a bug there cannot hide itself. It covers only the requests that the audited clients send.
import type { RequestOf, ResponseOf } from './grpc-connection.js';
import { describeEntry, toDigest } from './ledger.js';
import type { Change, Entry, State } from './ledger.js';

export type Txn = RequestOf<'txn'>;
export type Operation = NonNullable<Txn['success']>[number];
export type KeyRange = {
  readonly key?: string | undefined;
  readonly rangeEnd?: string | undefined;
};

type OperationResponse = {
  readonly responseRange?: Omit<ResponseOf<'range'>, 'header'> | undefined;
  readonly responsePut?: Omit<ResponseOf<'put'>, 'header'> | undefined;
  readonly responseDeleteRange?: Omit<ResponseOf<'deleteRange'>, 'header'> | undefined;
};

export type TxnResponse = {
  readonly succeeded: boolean;
  readonly responses: readonly OperationResponse[];
};

/** The values of the enums in etcd's messages. */
export const compareResults = { equal: 0, greater: 1, less: 2, notEqual: 3 } as const;
export const compareTargets = { version: 0, modRevision: 2 } as const;
export const sortOrders = { ascend: 1, descend: 2 } as const;
export const sortTargets = { key: 0, value: 4 } as const;
const deleteEventType = 1;

export function toPrefixRange(directory: string): KeyRange {
  // "0" follows "/" in ASCII.
  return { key: `${directory}/`, rangeEnd: `${directory}0` };
}

export function isInRange(candidate: string, { key = '', rangeEnd = '' }: KeyRange): boolean {
  return rangeEnd === '' ? candidate === key : candidate >= key && candidate < rangeEnd;
}

export function toEntry(keyValue: Entry): Entry {
  return { ...keyValue, value: toDigest(keyValue.value) };
}

export function toChange({ type, kv, prevKv }: ResponseOf<'watch'>['events'][number]): Change {
  return {
    revision: kv?.modRevision ?? 0,
    key: kv?.key ?? '',
    entry: type === deleteEventType ? undefined : kv && toEntry(kv),
    previous: prevKv && toEntry(prevKv),
  };
}

/** Runs `txn` on `before`. Its writes get `revision`. The response is in the format of `describeResponse`. */
export function evaluateTxn(
  before: State,
  txn: Txn,
  revision: number,
): { readonly response: readonly string[]; readonly changes: readonly Change[] } {
  const state = new Map(before);
  const changes: Change[] = [];
  const write = (key: string, entry: Entry | undefined): void => {
    changes.push({ revision, key, entry, previous: state.get(key) });
    if (entry === undefined) state.delete(key);
    else state.set(key, entry);
  };
  const execute = (operation: Operation): OperationResponse => {
    const { requestRange, requestPut, requestDeleteRange = {} } = operation;
    if (requestRange !== undefined) return { responseRange: read(state, requestRange) };
    if (requestPut === undefined) {
      const entries = list(state, requestDeleteRange);
      for (const { key } of entries) write(key, undefined);
      const prevKvs = requestDeleteRange.prevKv === true ? entries : [];
      return { responseDeleteRange: { deleted: entries.length, prevKvs } };
    }
    const { key = '', value = '', lease = 0n, ignoreLease = false, prevKv = false } = requestPut;
    const previous = state.get(key);
    write(key, {
      key,
      value: toDigest(value),
      createRevision: previous?.createRevision ?? revision,
      modRevision: revision,
      version: (previous?.version ?? 0) + 1,
      lease: ignoreLease ? (previous?.lease ?? 0n) : lease,
    });
    return { responsePut: { prevKv: prevKv ? previous : undefined } };
  };
  const succeeded = (txn.compare ?? []).every((compare) => holds(state, compare));
  const responses = ((succeeded ? txn.success : txn.failure) ?? []).map(execute);
  return { response: describeResponse({ succeeded, responses }, describeEntry), changes };
}

export function describeResponse(
  { succeeded, responses }: TxnResponse,
  describe = (keyValue: Entry): string => describeEntry(toEntry(keyValue)),
): readonly string[] {
  const lines = responses.flatMap(({ responseRange, responsePut, responseDeleteRange }) => {
    if (responseRange !== undefined) {
      const { kvs, count, more } = responseRange;
      return [...kvs.map(describe), `a count of ${count}${more ? ' with more keys' : ''}`];
    }
    if (responseDeleteRange !== undefined) {
      const { prevKvs, deleted } = responseDeleteRange;
      return [...prevKvs.map(describe), `${deleted} deleted keys`];
    }
    return responsePut?.prevKv === undefined ? 'no previous version' : describe(responsePut.prevKv);
  });
  return [succeeded ? 'a success' : 'a failed comparison', ...lines];
}

function holds(state: State, compare: NonNullable<Txn['compare']>[number]): boolean {
  const field = compare.target === compareTargets.modRevision ? 'modRevision' : 'version';
  const difference = (state.get(compare.key ?? '')?.[field] ?? 0) - (compare[field] ?? 0);
  const results = [difference === 0, difference > 0, difference < 0, difference !== 0];
  return results[compare.result ?? compareResults.equal] === true;
}

function list(state: State, range: KeyRange): readonly Entry[] {
  return [...state.values()]
    .filter(({ key }) => isInRange(key, range))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

function read(state: State, request: RequestOf<'range'>): OperationResponse['responseRange'] {
  const { limit = 0, minModRevision = 0, sortOrder, sortTarget } = request;
  const entries = list(state, request);
  if (request.countOnly === true) return { kvs: [], more: false, count: entries.length };
  const matches = entries.filter(({ modRevision }) => modRevision >= minModRevision);
  if (sortTarget === sortTargets.value) matches.sort((a, b) => (a.value < b.value ? -1 : 1));
  if (sortOrder === sortOrders.descend) matches.reverse();
  const kvs = matches
    .slice(0, limit === 0 ? undefined : limit)
    .map((entry) => (request.keysOnly === true ? { ...entry, value: '' } : entry));
  return { kvs, more: kvs.length < matches.length, count: entries.length };
}
