// The error of a server that cannot find or join its cluster.
import { CodedError } from '@corral/kit';

type BootstrapErrorCode =
  /** The flags contradict each other. */
  | 'E_BOOTSTRAP_FLAGS'
  /** The running cluster cannot be joined with these settings. */
  | 'E_JOIN'
  /** Discovery failed permanently. */
  | 'E_DISCOVERY';

/** Thrown when a server cannot start. The process exits with code 1, and the message uses etcd's wording. */
export class BootstrapError extends CodedError<BootstrapErrorCode> {}
