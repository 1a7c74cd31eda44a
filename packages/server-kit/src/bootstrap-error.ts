// The error of a server that cannot find or join its cluster.
import { CodedError } from '@corral/kit';

export type BootstrapErrorCode =
  /** The flags contradict each other. */
  | 'E_BOOTSTRAP_FLAGS'
  /** The running cluster cannot be joined this way. */
  | 'E_JOIN'
  /** Discovery failed for good. */
  | 'E_DISCOVERY';

/** Ends the start: exit 1, with etcd's own words in the message. */
export class BootstrapError extends CodedError<BootstrapErrorCode> {}
