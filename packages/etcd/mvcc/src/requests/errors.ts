// The store's errors, one for each of etcd's error cases. They are return values, which the server
// maps to status codes and messages. Only a damaged snapshot throws.

export type MvccError =
  | 'compacted'
  | 'duplicateKey'
  | 'emptyKey'
  | 'emptyRange'
  | 'futureRevision'
  | 'invalidSortOption'
  | 'keyNotFound'
  | 'leaseExists'
  | 'leaseNotFound'
  | 'leaseProvided'
  | 'leaseTtlTooLarge'
  | 'tooManyOperations'
  | 'valueProvided';

type ErrorResult<Reason = MvccError> = { readonly ok: false; readonly error: Reason };
export type Result<Response, Reason = MvccError> =
  | { readonly ok: true; readonly response: Response }
  | ErrorResult<Reason>;

export function errorResult<Reason = MvccError>(error: Reason): ErrorResult<Reason> {
  return { ok: false, error };
}

/** Thrown if the data is not a complete snapshot in a supported version. */
export class MvccSnapshotError extends Error {
  readonly code = 'E_SNAPSHOT_DAMAGED';

  constructor(message: string) {
    super(message);
    this.name = 'MvccSnapshotError';
  }
}
