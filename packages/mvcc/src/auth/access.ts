// Checks that a user has the permissions that a request needs. Each method returns the error, or
// undefined if the request is allowed.
import { keyRange } from '../requests/key-range.js';
import type { Lease } from '../keyspace/lease-book.js';
import type {
  Bytes,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../requests/requests.js';
import type { AuthStore } from './auth-store.js';
import type { Asker, AuthError, Right } from './records.js';

export class Access {
  readonly #auth: AuthStore;
  readonly #leaseOf: (id: bigint) => Lease | undefined;

  constructor(auth: AuthStore, leaseOf: (id: bigint) => Lease | undefined) {
    this.#auth = auth;
    this.#leaseOf = leaseOf;
  }

  refusalOfRange(
    asker: Asker,
    request: Pick<RangeRequest, 'key' | 'rangeEnd'>,
  ): AuthError | undefined {
    return this.#refusalOf(asker, 'read', request.key, request.rangeEnd);
  }

  refusalOfPut(asker: Asker, { key, lease, prevKv }: PutRequest): AuthError | undefined {
    return (
      this.#refusalOf(asker, 'write', key) ??
      // Attaching a key to a lease affects who may revoke it, since revoking requires write access
      // to all of the lease's keys.
      this.refusalOfLease(asker, 'write', lease) ??
      (prevKv ? this.#refusalOf(asker, 'read', key) : undefined)
    );
  }

  refusalOfDelete(asker: Asker, request: DeleteRangeRequest): AuthError | undefined {
    const { key, rangeEnd, prevKv } = request;
    return (
      this.#refusalOf(asker, 'write', key, rangeEnd) ??
      (prevKv ? this.#refusalOf(asker, 'read', key, rangeEnd) : undefined)
    );
  }

  /** Checks both branches, regardless of which one will run. */
  refusalOfTxn(asker: Asker, { compare, success, failure }: TxnRequest): AuthError | undefined {
    // Skip the traversal when auth is disabled.
    if (!this.#auth.enabled) return undefined;
    return (
      firstOf(compare, (one) => this.refusalOfRange(asker, one)) ??
      firstOf(success, (one) => this.#refusalOfOperation(asker, one)) ??
      firstOf(failure, (one) => this.#refusalOfOperation(asker, one))
    );
  }

  /** Checks the permission for every key attached to a lease. */
  refusalOfLease(asker: Asker, right: Right, id: bigint): AuthError | undefined {
    if (this.#auth.refusalOfRoot(asker) === undefined) return undefined;
    const keys = this.#leaseOf(id)?.keys ?? [];
    return firstOf(keys, (key) => this.#refusalOf(asker, right, key));
  }

  #refusalOfOperation(asker: Asker, operation: RequestOp): AuthError | undefined {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) return this.refusalOfRange(asker, requestRange);
    if (requestPut !== undefined) return this.refusalOfPut(asker, requestPut);
    if (requestDeleteRange !== undefined) return this.refusalOfDelete(asker, requestDeleteRange);
    return requestTxn === undefined ? undefined : this.refusalOfTxn(asker, requestTxn);
  }

  #refusalOf(asker: Asker, right: Right, key: Bytes, rangeEnd = ''): AuthError | undefined {
    return this.#auth.enabled
      ? this.#auth.refusalOfKeys(asker, right, keyRange(key, rangeEnd))
      : undefined;
  }
}

function firstOf<One>(
  all: Iterable<One>,
  refusalOf: (one: One) => AuthError | undefined,
): AuthError | undefined {
  for (const one of all) {
    const error = refusalOf(one);
    if (error !== undefined) return error;
  }
  return undefined;
}
