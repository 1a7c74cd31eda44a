// The store's errors, with etcd v2 error codes (errorcode.md in the etcd 2.3 documentation). They
// are return values, because a failed compare is an ordinary result. Only snapshot errors are
// thrown.

export type StoreErrorCode = 100 | 101 | 102 | 104 | 105 | 107 | 108 | 401;

export type StoreError = {
  readonly code: StoreErrorCode;
  /** A full store path or an explanation. The server strips its prefix from paths. */
  readonly cause: string;
  /** The store index when the error occurred. */
  readonly index: number;
};

/** The `message` of the etcd v2 error body for each code that the store returns. */
export const storeErrorMessages: Readonly<Record<StoreErrorCode, string>> = {
  100: 'Key not found',
  101: 'Compare failed',
  102: 'Not a file',
  104: 'Not a directory',
  105: 'Key already exists',
  107: 'Root is read only',
  108: 'Directory not empty',
  401: 'The event in requested index is outdated and cleared',
};

/**
 * `E_SNAPSHOT_DAMAGED`: the data is not a complete snapshot in a supported version.
 * `E_SNAPSHOT_BUSY`: a snapshot was started while another was still being written.
 */
type StoreSnapshotErrorCode = 'E_SNAPSHOT_DAMAGED' | 'E_SNAPSHOT_BUSY';

export class StoreSnapshotError extends Error {
  readonly code: StoreSnapshotErrorCode;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(
    code: StoreSnapshotErrorCode,
    message: string,
    details: Readonly<Record<string, unknown>> = {},
  ) {
    super(message);
    this.name = 'StoreSnapshotError';
    this.code = code;
    this.details = details;
  }
}
