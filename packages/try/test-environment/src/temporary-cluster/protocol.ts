// The interface that each protocol, etcd or Kubernetes, implements for `corral run` and `corral try`.
import type { Cluster } from '@corral/cluster';
import type { Protocol } from '@corral/fault-search';
import type { RequestFault } from '@corral/fault-proxy';
import type { Context } from '../context/context.js';
import type { ForeignServer } from '../foreign-servers/foreign-servers.js';
import type { BootFlags } from './boot.js';
import type { TestEnvironment, TestEnvironmentOptions } from './test-environment.js';
import type { RunHarness } from './run-harness.js';

export type SearchFlags = BootFlags & {
  /** Selects the operator by a substring of its clients' names. */
  readonly operator?: string;
  readonly jobs?: string;
};

export type RunSetup = {
  /** The localhost ports on which the cluster itself must listen. */
  readonly ports?: readonly number[] | undefined;
  readonly createHarness: (cluster: Cluster) => Promise<RunHarness>;
};

type SearchSetup = {
  readonly protocol: Protocol;
  /** Opens a test environment. Each call boots a new cluster. */
  readonly openTestEnvironment: () => Promise<TestEnvironment>;
  /** The maximum number of parallel test environments that the flags allow. */
  readonly jobsMax?: number;
};

/**
 * Prepares `corral run` and `corral try` for one protocol. The methods run before any cluster boots, and throw
 * UsageError or ClusterError if the flags cannot work.
 */
export interface CommandProtocol {
  /** Lists where the tests may find one of the user's own servers instead of Corral's. */
  listForeignServers(context: Context): Promise<readonly ForeignServer[]>;
  prepareRun(flags: BootFlags, context: Context): Promise<RunSetup>;
  prepareSearch(
    flags: SearchFlags,
    options: Omit<TestEnvironmentOptions, 'boot'> & { readonly only: readonly RequestFault[] },
  ): Promise<SearchSetup>;
}
