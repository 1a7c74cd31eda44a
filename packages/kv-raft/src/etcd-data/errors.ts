// Errors in importing the data of a real etcd. The import never modifies that data, and no message
// advises deleting it.
import { WireError } from '@corral/v3-protocol';
import { CodedError, errorMessage } from '@corral/kit';

export type EtcdDataErrorCode =
  /** There is no data at the given path. */
  | 'E_ETCD_MISSING'
  /** Files cannot be read. */
  | 'E_ETCD_ACCESS'
  /** A file is corrupt or missing. */
  | 'E_ETCD_DAMAGED'
  /** The data was written by an unsupported etcd version. */
  | 'E_ETCD_VERSION'
  /**
   * The data is a backup, or comes from a cluster with several members. It is only imported if the
   * user explicitly requests a single-member cluster.
   */
  | 'E_ETCD_MEMBERS'
  /** The real etcd is still running. */
  | 'E_ETCD_RUNNING'
  /** The real etcd wrote more data after the import. */
  | 'E_ETCD_CHANGED'
  /** There is no suitable location for the imported data directory. */
  | 'E_ETCD_PLACE';

export class EtcdDataError extends CodedError<EtcdDataErrorCode> {}

export function describeDecodeError(error: unknown): string {
  return error instanceof WireError ? error.reason : errorMessage(error);
}
