// A harness holds what `corral run` places between the test command and its cluster, such as
// proxies and shims.
import type { ClusterError } from '@corral/kit';
import type { EnvironmentOverrides } from './command-env.js';

/** Whether the command has sent requests to the cluster. `own-etcd` means that it started its own etcd instead. */
export type ClusterUsage = 'reached' | 'unreached' | 'own-etcd';

export interface RunHarness extends EnvironmentOverrides {
  /** Throws ClusterError if the command could harm one of the user's own servers. Call this before each run. */
  readonly checkHost?: () => Promise<void>;
  /**
   * Checks whether the test command has used the cluster. Undefined if the command does not connect to etcd
   * itself.
   */
  readonly checkUsage?: () => Promise<ClusterUsage>;
  /**
   * Returns an error if the command has sent no request. This replaces `checkUsage` for protocols
   * in which no fault can block a connection, so that a lack of requests is conclusive.
   */
  readonly bypassError?: () => ClusterError | undefined;
  /** Restores the initial state before the next run. */
  reset(): Promise<unknown>;
  close(): Promise<void>;
}
