// Runs transactions in three steps. First, evaluate the comparisons, including nested ones, against
// the current store to choose the branches. Then validate the chosen operations. Finally, execute
// them all.
import { deleteKeys, putKey, validatePutInTxn } from './writes.js';
import type { WriteOptions } from './writes.js';
import type { MvccError } from '../requests/errors.js';
import { keyRange } from '../requests/key-range.js';
import type { Keyspace } from './keyspace.js';
import { StepBudget } from './incremental.js';
import type { Incremental } from './incremental.js';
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

export type TxnPlan = {
  readonly succeeded: boolean;
  readonly steps: readonly PlannedOperation[];
};
/** One operation of the chosen branch. If it is a transaction, `nested` is its plan. */
type PlannedOperation = { readonly operation: RequestOp; readonly nested: TxnPlan | undefined };

/** Maximum number of comparisons and operations in a transaction that takes the fast path. */
const shortTxnSizeMax = 16;

/** Chooses the branches by evaluating the comparisons at `revision`, unaffected by concurrent writes. */
export function* planInParts(
  keyspace: Keyspace,
  request: TxnRequest,
  revision: number,
  budget: StepBudget,
): Incremental<TxnPlan> {
  let succeeded = true;
  for (const compare of request.compare) {
    succeeded = yield* evaluateCompare(keyspace, compare, revision, budget);
    if (!succeeded) break;
  }
  const steps: PlannedOperation[] = [];
  for (const operation of succeeded ? request.success : request.failure) {
    const { requestTxn } = operation;
    const nested = requestTxn && (yield* planInParts(keyspace, requestTxn, revision, budget));
    steps.push({ operation, nested });
    if (budget.step()) yield;
  }
  return { succeeded, steps };
}

/**
 * True if the transaction only compares, puts and reads a few single keys. Most transactions from
 * clients and Kubernetes qualify.
 */
export function isShortTxn({ compare, success, failure }: TxnRequest): boolean {
  return (
    compare.length + success.length + failure.length <= shortTxnSizeMax &&
    compare.every(isSingleKey) &&
    success.every(isShortOperation) &&
    failure.every(isShortOperation)
  );
}

/** Runs a short transaction without generators, which would cost more than the work itself. */
export function runShortTxn(keyspace: Keyspace, request: TxnRequest): TxnResponse | MvccError {
  const { revision } = keyspace;
  const succeeded = request.compare.every((compare) =>
    evaluateKeyCompare(keyspace, compare, revision),
  );
  const operations = succeeded ? request.success : request.failure;
  const steps = operations.map((operation) => ({ operation, nested: undefined }));
  const error = validatePlan(keyspace, { succeeded, steps });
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
  return requestRange === undefined ? requestPut !== undefined : isSingleKey(requestRange);
}

function isSingleKey({ rangeEnd }: Pick<Compare, 'rangeEnd'>): boolean {
  return rangeEnd === '';
}

/** The store's revisions at the time a request arrived. */
type Revisions = Pick<Keyspace, 'revision' | 'compactRevision'>;

/** Returns the first error in the plan. Errors of puts take precedence over errors of reads. */
export function validatePlan(
  keyspace: Keyspace,
  plan: TxnPlan,
  revisions: Revisions = keyspace,
): MvccError | undefined {
  return (
    findFirstError(
      plan,
      ({ requestPut }) => requestPut && validatePutInTxn(keyspace, requestPut),
    ) ??
    findFirstError(plan, ({ requestRange }) => {
      return requestRange && validateRevision(revisions, requestRange.revision);
    })
  );
}

/** Checks that a read's revision is neither compacted nor in the future. 0 means the current revision. */
export function validateRevision(revisions: Revisions, revision: number): MvccError | undefined {
  if (revision > revisions.revision) return 'futureRevision';
  return revision !== 0 && revision < revisions.compactRevision ? 'compacted' : undefined;
}

/**
 * Estimates a plan's cost in steps: its operations plus the keys that they may touch. Stops
 * counting once the total exceeds `workMax`.
 */
export function estimateWork(keyspace: Keyspace, plan: TxnPlan, workMax: number): number {
  let work = 0;
  for (const { operation, nested } of plan.steps) {
    const { requestDeleteRange: deletion, requestRange: read } = operation;
    work += 1;
    if (deletion !== undefined) {
      const range = keyRange(deletion.key, deletion.rangeEnd);
      work += keyspace.stepsToDelete(range, deletion.prevKv);
    } else if (read !== undefined && read.rangeEnd !== '') {
      work += keyspace.index.size(keyRange(read.key, read.rangeEnd));
    }
    if (nested !== undefined) work += estimateWork(keyspace, nested, workMax - work);
    if (work > workMax) break;
  }
  return work;
}

/** Any changes are written at `options.revision`. */
export function* runPlanInParts(
  keyspace: Keyspace,
  plan: TxnPlan,
  options: WriteOptions,
  budget = new StepBudget(options.stepsMax),
): Incremental<TxnResponse> {
  const responses: ResponseOp[] = [];
  for (const { operation, nested } of plan.steps) {
    const { requestRange, requestPut, requestDeleteRange } = operation;
    if (requestRange !== undefined) {
      const { revision } = keyspace;
      responses.push({
        responseRange: yield* rangeInParts(keyspace, requestRange, revision, budget),
      });
    } else if (requestPut !== undefined) {
      responses.push({ responsePut: putKey(keyspace, requestPut, options.revision) });
    } else if (requestDeleteRange !== undefined) {
      const responseDeleteRange = yield* deleteKeys(keyspace, requestDeleteRange, options);
      responses.push({ responseDeleteRange });
    } else if (nested !== undefined) {
      const response = yield* runPlanInParts(keyspace, nested, options, budget);
      responses.push({ responseTxn: { ...response, header: { revision: 0 } } });
    } else responses.push({});
    if (budget.step()) yield;
  }
  return { header: { revision: keyspace.revision }, succeeded: plan.succeeded, responses };
}

export function isReadOnly(request: TxnRequest): boolean {
  return everyOperation(request, ({ requestPut, requestDeleteRange }) => {
    return requestPut === undefined && requestDeleteRange === undefined;
  });
}

/** True if the transaction only reads, and all of its reads are serializable. */
export function isSerializable(request: TxnRequest): boolean {
  return everyOperation(request, ({ requestRange, requestTxn }) => {
    return requestTxn !== undefined || requestRange?.serializable === true;
  });
}

function everyOperation(
  request: TxnRequest,
  predicate: (operation: RequestOp) => boolean,
): boolean {
  const passes = (operation: RequestOp): boolean => {
    const { requestTxn } = operation;
    return (
      predicate(operation) && (requestTxn === undefined || everyOperation(requestTxn, predicate))
    );
  };
  return request.success.every(passes) && request.failure.every(passes);
}

function findFirstError(
  plan: TxnPlan,
  validate: (operation: RequestOp) => MvccError | undefined,
): MvccError | undefined {
  for (const { operation, nested } of plan.steps) {
    const error = nested === undefined ? validate(operation) : findFirstError(nested, validate);
    if (error !== undefined) return error;
  }
  return undefined;
}

/**
 * Evaluates a comparison, which must hold for every key in its range. A range without keys is
 * compared like a single missing key.
 */
function* evaluateCompare(
  keyspace: Keyspace,
  compare: Compare,
  revision: number,
  budget: StepBudget,
): Incremental<boolean> {
  if (isSingleKey(compare)) return evaluateKeyCompare(keyspace, compare, revision);
  const range = keyRange(compare.key, compare.rangeEnd);
  let keyCount = 0;
  let result = true;
  yield* walkInParts(keyspace.index, range, revision, budget, (version) => {
    const kv = version.at(revision);
    if (kv === undefined) return true;
    keyCount += 1;
    result = matches(compare, kv);
    return result;
  });
  return keyCount === 0 ? matches(compare, undefined) : result;
}

function evaluateKeyCompare({ index }: Keyspace, compare: Compare, revision: number): boolean {
  return matches(compare, index.get(compare.key)?.at(revision));
}

function matches(compare: Compare, kv: KeyValue | undefined): boolean {
  const target = compareTargets[compare.target];
  // Fail every value comparison on a missing key, because such a key has no value, not even an empty one.
  if (target === 'value' && kv === undefined) return false;
  const [actual, expected] =
    target === undefined ? [0, 0] : [(kv ?? missingKey)[target], compare[target]];
  switch (compare.result) {
    case 0:
      return actual === expected;
    case 1:
      return actual > expected;
    case 2:
      return actual < expected;
    case 3:
      return actual !== expected;
    default:
      return true;
  }
}

const compareTargets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
const missingKey = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
