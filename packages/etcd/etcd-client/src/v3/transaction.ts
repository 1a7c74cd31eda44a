// The transaction types that applications use, and their conversion to v3 messages.
import type { MessageOf, Sparse, compare, responseOp } from '@corral/v3-protocol';
import { toByteString, toKeyValue, toKeyRange } from './bytes.js';
import type { Bytes, KeyValue, Range } from './bytes.js';
import type { RequestOf } from './caller.js';

/** A comparison of one attribute of a key. A key that does not exist has version 0 and no value. */
export type Condition = {
  readonly key: Bytes;
  /** The comparison operator. Defaults to `=`. */
  readonly is?: '=' | '!=' | '<' | '>';
} & (
  | { readonly value: Bytes }
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
  | { readonly lease: bigint }
);

export type Operation =
  | { readonly get: Range }
  | (WriteOptions & { readonly put: Bytes; readonly value: Bytes; readonly lease?: bigint })
  | (WriteOptions & { readonly delete: Range });

/** Set `previous` to get the replaced or deleted key-value pairs in the result. */
type WriteOptions = { readonly previous?: boolean };

export type Transaction = {
  /** The conditions, which must all hold. An empty list always holds. */
  readonly if?: readonly Condition[];
  readonly then?: readonly Operation[];
  readonly else?: readonly Operation[];
};

export type OperationResult = {
  /**
   * For a `get`, the keys that it found. For a put or delete that sets `previous`, the keys as they
   * were before.
   */
  readonly kvs: readonly KeyValue[];
};

const operators = ['=', '>', '<', '!='] as const;
const compareTargets = ['value', 'version', 'createRevision', 'modRevision', 'lease'] as const;
const operationKinds = ['get', 'put', 'delete'] as const;

/** Throws a `TypeError` for a malformed condition or operation, because JavaScript callers are not type-checked. */
export function toTxnRequest(transaction: Transaction): RequestOf<'txn'> {
  validateFields('a transaction', transaction, ['if', 'then', 'else']);
  return {
    compare: (transaction.if ?? []).map(toCompare),
    success: (transaction.then ?? []).map(toRequestOp),
    failure: (transaction.else ?? []).map(toRequestOp),
  };
}

export function isReadOnly(transaction: Transaction): boolean {
  const operations = [...(transaction.then ?? []), ...(transaction.else ?? [])];
  return operations.every((operation) => 'get' in operation);
}

function toCompare(condition: Condition): Sparse<MessageOf<typeof compare>> {
  validateFields('a condition', condition, ['key', 'is', ...compareTargets], compareTargets);
  const result = operators.indexOf(condition.is ?? '=');
  if (result < 0)
    throw new TypeError(
      `the operator of a condition must be =, !=, < or >, not ${String(condition.is)}`,
    );
  const common = { key: toByteString(condition.key), result };
  if ('value' in condition) return { ...common, target: 3, value: toByteString(condition.value) };
  if ('version' in condition) return { ...common, target: 0, version: condition.version };
  if ('lease' in condition) return { ...common, target: 4, lease: condition.lease };
  return 'createRevision' in condition
    ? { ...common, target: 1, createRevision: condition.createRevision }
    : { ...common, target: 2, modRevision: condition.modRevision };
}

function toRequestOp(operation: Operation): NonNullable<RequestOf<'txn'>['success']>[number] {
  validateFields(
    'an operation',
    operation,
    [...operationKinds, 'value', 'lease', 'previous'],
    operationKinds,
  );
  if ('get' in operation) return { requestRange: toKeyRange(operation.get) };
  const { previous: prevKv } = operation;
  if ('delete' in operation) {
    return { requestDeleteRange: { ...toKeyRange(operation.delete), prevKv } };
  }
  const { put, value, lease } = operation;
  return { requestPut: { key: toByteString(put), value: toByteString(value), lease, prevKv } };
}

/**
 * Throws if `value` has a field that is not in `allowed`. If `oneOf` is given, `value` must also
 * have exactly one of those fields.
 */
function validateFields(
  label: string,
  value: object,
  allowed: readonly string[],
  oneOf: readonly string[] = [],
): void {
  const names = Object.keys(value);
  const unknown = names.find((name) => !allowed.includes(name));
  if (unknown !== undefined)
    throw new TypeError(
      `${label} has the unknown field ${unknown}; valid fields: ${allowed.join(', ')}`,
    );
  if (oneOf.length === 0 || names.filter((name) => oneOf.includes(name)).length === 1) return;
  throw new TypeError(
    `${label} must have exactly one of ${oneOf.join(', ')}, but has ${JSON.stringify(names)}`,
  );
}

export function toOperationResult(response: MessageOf<typeof responseOp>): OperationResult {
  const { responseRange, responsePut, responseDeleteRange } = response;
  const replaced = responsePut?.prevKv;
  const kvs = responseRange?.kvs ?? responseDeleteRange?.prevKvs ?? (replaced ? [replaced] : []);
  return { kvs: kvs.map(toKeyValue) };
}
