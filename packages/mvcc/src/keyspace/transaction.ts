// Transactions in three steps: decide which way each compare sends it, nested ones included, on the store
// as it is; refuse whatever on that way cannot be done; then do all of it.
import { deleteKeys, putKey, refusalOfPutInTxn } from './changes.js';
import type { ChangeInParts } from './changes.js';
import type { MvccError } from '../requests/errors.js';
import { keyRange } from '../requests/key-range.js';
import type { Keyspace } from './keyspace.js';
import { Pace } from './pace.js';
import type { Parts } from './pace.js';
import { rangeInParts, readRange } from './range.js';
import { walkInParts } from './walk.js';
import type {
  Compare,
  KeyValue,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../requests/requests.js';

export type Plan = {
  readonly succeeded: boolean;
  readonly steps: readonly Step[];
};
/** A nested transaction has its plan. */
type Step = { readonly operation: RequestOp; readonly nested: Plan | undefined };

/** Comparisons and operations of a transaction that is done at once. */
const shortMax = 16;

/** At a revision that stays, whatever is written between the parts. */
export function* planInParts(
  keyspace: Keyspace,
  request: TxnRequest,
  revision: number,
  pace: Pace,
): Parts<Plan> {
  let succeeded = true;
  for (const compare of request.compare) {
    succeeded = yield* holds(keyspace, compare, revision, pace);
    if (!succeeded) break;
  }
  const steps: Step[] = [];
  for (const operation of succeeded ? request.success : request.failure) {
    const { requestTxn } = operation;
    const nested = requestTxn && (yield* planInParts(keyspace, requestTxn, revision, pace));
    steps.push({ operation, nested });
    if (pace.step()) yield;
  }
  return { succeeded, steps };
}

/** Clients and Kubernetes mostly send such a one: it compares, puts and reads a few single keys. */
export function isShort({ compare, success, failure }: TxnRequest): boolean {
  return (
    compare.length + success.length + failure.length <= shortMax &&
    compare.every(isOfOneKey) &&
    success.every(isShortOperation) &&
    failure.every(isShortOperation)
  );
}

/** The three steps for a short one, without parts: their generators would cost more than its work. */
export function runShort(keyspace: Keyspace, request: TxnRequest): TxnResponse | MvccError {
  const { revision } = keyspace;
  const succeeded = request.compare.every((compare) => holdsForKey(keyspace, compare, revision));
  const operations = succeeded ? request.success : request.failure;
  const steps = operations.map((operation) => ({ operation, nested: undefined }));
  const error = refusalOfPlan(keyspace, { succeeded, steps });
  if (error !== undefined) return error;
  const responses = operations.map(({ requestPut, requestRange }): ResponseOp => {
    if (requestRange !== undefined) return { responseRange: readRange(keyspace, requestRange) };
    return requestPut === undefined
      ? {}
      : { responsePut: putKey(keyspace, requestPut, revision + 1) };
  });
  return { header: { revision: keyspace.revision }, succeeded, responses };
}

function isShortOperation({ requestPut, requestRange }: RequestOp): boolean {
  return requestRange === undefined ? requestPut !== undefined : isOfOneKey(requestRange);
}

function isOfOneKey({ rangeEnd }: Pick<Compare, 'rangeEnd'>): boolean {
  return rangeEnd === '';
}

/** The revisions of a store when a request came. */
type Revisions = Pick<Keyspace, 'revision' | 'compactRevision'>;

/** The first fault on the way of the plan: those of puts come before those of reads. */
export function refusalOfPlan(
  keyspace: Keyspace,
  plan: Plan,
  revisions: Revisions = keyspace,
): MvccError | undefined {
  return (
    firstFault(plan, ({ requestPut }) => requestPut && refusalOfPutInTxn(keyspace, requestPut)) ??
    firstFault(plan, ({ requestRange }) => {
      return requestRange && refusalOfRevision(revisions, requestRange.revision);
    })
  );
}

/** Reads of a transaction may name any revision that can be read, and 0 for the newest. */
export function refusalOfRevision(revisions: Revisions, revision: number): MvccError | undefined {
  if (revision > revisions.revision) return 'futureRevision';
  return revision !== 0 && revision < revisions.compactRevision ? 'compacted' : undefined;
}

/** Operations and the keys that they may meet, as far as `workMax`. */
export function workOf(keyspace: Keyspace, plan: Plan, most: number): number {
  let work = 0;
  for (const { operation, nested } of plan.steps) {
    const { requestDeleteRange: deletion, requestRange: reading } = operation;
    work += 1;
    if (deletion !== undefined) {
      const range = keyRange(deletion.key, deletion.rangeEnd);
      work += keyspace.stepsToDelete(range, deletion.prevKv);
    } else if (reading !== undefined && reading.rangeEnd !== '') {
      work += keyspace.index.size(keyRange(reading.key, reading.rangeEnd));
    }
    if (nested !== undefined) work += workOf(keyspace, nested, most - work);
    if (work > most) break;
  }
  return work;
}

/** `revision` is that of its changes, if there are any. */
export function* runPlanInParts(
  keyspace: Keyspace,
  plan: Plan,
  change: ChangeInParts,
  pace = new Pace(change.stepsMax),
): Parts<TxnResponse> {
  const responses: ResponseOp[] = [];
  for (const { operation, nested } of plan.steps) {
    const { requestRange, requestPut, requestDeleteRange } = operation;
    if (requestRange !== undefined) {
      const { revision } = keyspace;
      responses.push({
        responseRange: yield* rangeInParts(keyspace, requestRange, revision, pace),
      });
    } else if (requestPut !== undefined) {
      responses.push({ responsePut: putKey(keyspace, requestPut, change.revision) });
    } else if (requestDeleteRange !== undefined) {
      const responseDeleteRange = yield* deleteKeys(keyspace, requestDeleteRange, change);
      responses.push({ responseDeleteRange });
    } else if (nested !== undefined) {
      const response = yield* runPlanInParts(keyspace, nested, change, pace);
      responses.push({ responseTxn: { ...response, header: { revision: 0 } } });
    } else responses.push({});
    if (pace.step()) yield;
  }
  return { header: { revision: keyspace.revision }, succeeded: plan.succeeded, responses };
}

/** It only reads, whichever way it goes. */
export function isReadOnly(request: TxnRequest): boolean {
  return everyOperation(request, ({ requestPut, requestDeleteRange }) => {
    return requestPut === undefined && requestDeleteRange === undefined;
  });
}

/** It only reads, and none of its reads has to be up to date. */
export function isSerializable(request: TxnRequest): boolean {
  return everyOperation(request, ({ requestRange, requestTxn }) => {
    return requestTxn !== undefined || requestRange?.serializable === true;
  });
}

function everyOperation(request: TxnRequest, test: (operation: RequestOp) => boolean): boolean {
  const passes = (operation: RequestOp): boolean => {
    const { requestTxn } = operation;
    return test(operation) && (requestTxn === undefined || everyOperation(requestTxn, test));
  };
  return request.success.every(passes) && request.failure.every(passes);
}

function firstFault(
  plan: Plan,
  faultOf: (operation: RequestOp) => MvccError | undefined,
): MvccError | undefined {
  for (const { operation, nested } of plan.steps) {
    const fault = nested === undefined ? faultOf(operation) : firstFault(nested, faultOf);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/** Every key of the range has to match; an empty range is one key that does not exist. */
function* holds(
  keyspace: Keyspace,
  compare: Compare,
  revision: number,
  pace: Pace,
): Parts<boolean> {
  if (isOfOneKey(compare)) return holdsForKey(keyspace, compare, revision);
  const range = keyRange(compare.key, compare.rangeEnd);
  let keys = 0;
  let result = true;
  yield* walkInParts(keyspace.index, range, revision, pace, (version) => {
    const kv = version.at(revision);
    if (kv === undefined) return true;
    keys += 1;
    result = matches(compare, kv);
    return result;
  });
  return keys === 0 ? matches(compare, undefined) : result;
}

function holdsForKey({ index }: Keyspace, compare: Compare, revision: number): boolean {
  return matches(compare, index.get(compare.key)?.at(revision));
}

function matches(compare: Compare, kv: KeyValue | undefined): boolean {
  const target = compareTargets[compare.target];
  // A missing key has no value, not even an empty one.
  if (target === 'value' && kv === undefined) return false;
  const [is, wanted] = target === undefined ? [0, 0] : [(kv ?? missing)[target], compare[target]];
  switch (compare.result) {
    case 0:
      return is === wanted;
    case 1:
      return is > wanted;
    case 2:
      return is < wanted;
    case 3:
      return is !== wanted;
    default:
      return true;
  }
}

const compareTargets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
const missing = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
