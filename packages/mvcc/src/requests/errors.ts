// Refusals, by etcd's cases. They are values: the server knows code and text of each. Only a damaged
// snapshot throws.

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

export type Refused<Why = MvccError> = { readonly ok: false; readonly error: Why };
export type Result<Response, Why = MvccError> =
  | { readonly ok: true; readonly response: Response }
  | Refused<Why>;

export function refused<Why = MvccError>(error: Why): Refused<Why> {
  return { ok: false, error };
}

/** `E_SNAPSHOT_DAMAGED`: the bytes are not a whole snapshot of a version that this code reads. */
export class MvccSnapshotError extends Error {
  readonly code = 'E_SNAPSHOT_DAMAGED';

  constructor(message: string) {
    super(message);
    this.name = 'MvccSnapshotError';
  }
}
