// Checks that a user has the permissions that a request needs. Each method returns the error, or
// undefined if the request is allowed.
import { keyRange } from '../requests/key-range.js';
import type { Lease } from '../keyspace/lease-table.js';
import type {
  Bytes,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../requests/requests.js';
import type { AuthStore } from './auth-store.js';
import type { Requester, AuthError, AccessType } from './records.js';

export class PermissionChecker {
  readonly #auth: AuthStore;
  readonly #getLease: (id: bigint) => Lease | undefined;

  constructor(auth: AuthStore, getLease: (id: bigint) => Lease | undefined) {
    this.#auth = auth;
    this.#getLease = getLease;
  }

  /** Returns the error if the requester may not read the range. */
  refusalOfRange(
    requester: Requester,
    request: Pick<RangeRequest, 'key' | 'rangeEnd'>,
  ): AuthError | undefined {
    return this.#checkKeys(requester, 'read', request.key, request.rangeEnd);
  }

  /** Returns the error if the requester may not perform the put. */
  refusalOfPut(requester: Requester, { key, lease, prevKv }: PutRequest): AuthError | undefined {
    return (
      this.#checkKeys(requester, 'write', key) ??
      // A user may attach a key only to a lease that the user could revoke, which requires write
      // access to all of the lease's keys.
      this.refusalOfLease(requester, 'write', lease) ??
      (prevKv ? this.#checkKeys(requester, 'read', key) : undefined)
    );
  }

  /** Returns the error if the requester may not perform the deletion. */
  refusalOfDelete(requester: Requester, request: DeleteRangeRequest): AuthError | undefined {
    const { key, rangeEnd, prevKv } = request;
    return (
      this.#checkKeys(requester, 'write', key, rangeEnd) ??
      (prevKv ? this.#checkKeys(requester, 'read', key, rangeEnd) : undefined)
    );
  }

  /**
   * Returns the error if the requester may not run the transaction. Checks both branches,
   * regardless of which one will run.
   */
  refusalOfTxn(
    requester: Requester,
    { compare, success, failure }: TxnRequest,
  ): AuthError | undefined {
    if (!this.#auth.enabled) return undefined;
    return (
      findFirstError(compare, (comparison) => this.refusalOfRange(requester, comparison)) ??
      findFirstError(success, (operation) => this.#checkOperation(requester, operation)) ??
      findFirstError(failure, (operation) => this.#checkOperation(requester, operation))
    );
  }

  /** Returns the error if the requester lacks `accessType` access to any key attached to the lease. */
  refusalOfLease(requester: Requester, accessType: AccessType, id: bigint): AuthError | undefined {
    if (this.#auth.refusalOfRoot(requester) === undefined) return undefined;
    const keys = this.#getLease(id)?.keys ?? [];
    return findFirstError(keys, (key) => this.#checkKeys(requester, accessType, key));
  }

  #checkOperation(requester: Requester, operation: RequestOp): AuthError | undefined {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) return this.refusalOfRange(requester, requestRange);
    if (requestPut !== undefined) return this.refusalOfPut(requester, requestPut);
    if (requestDeleteRange !== undefined)
      return this.refusalOfDelete(requester, requestDeleteRange);
    return requestTxn === undefined ? undefined : this.refusalOfTxn(requester, requestTxn);
  }

  #checkKeys(
    requester: Requester,
    accessType: AccessType,
    key: Bytes,
    rangeEnd = '',
  ): AuthError | undefined {
    return this.#auth.enabled
      ? this.#auth.refusalOfKeys(requester, accessType, keyRange(key, rangeEnd))
      : undefined;
  }
}

function findFirstError<Item>(
  items: Iterable<Item>,
  check: (item: Item) => AuthError | undefined,
): AuthError | undefined {
  for (const item of items) {
    const error = check(item);
    if (error !== undefined) return error;
  }
  return undefined;
}
