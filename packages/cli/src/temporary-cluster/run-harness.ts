// A harness holds what `corral run` places between the test command and its cluster, such as
// proxies and shims.
import type { ClusterError } from '@corral/kit';
import type { EnvironmentOverrides } from './command-env.js';

/** Whether the command has used the cluster. `own-etcd` means that it has not, but has started its own server. */
export type ClusterUsage = 'reached' | 'unreached' | 'own-etcd';

export interface RunHarness extends EnvironmentOverrides {
  /** Undefined if the command does not need an address of the cluster. */
  readonly checkUsage?: () => Promise<ClusterUsage>;
  /**
   * Returns an error if the command has sent no request. Used instead of `checkUsage` when no fault
   * can block a connection.
   */
  readonly bypassError?: () => ClusterError | undefined;
  /** Restores the initial state before the next run. */
  reset(): Promise<unknown>;
  close(): Promise<void>;
}
