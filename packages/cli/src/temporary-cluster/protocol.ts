// The interface that each protocol, etcd or Kubernetes, implements for `corral run` and `corral try`.
import type { Cluster } from '@corral/cluster';
import type { Protocol } from '@corral/search';
import type { Failure } from '@corral/witness';
import type { Context } from '../context/context.js';
import type { BootFlags } from './boot.js';
import type { OpenStage, StageOptions } from './stage.js';
import type { Surroundings } from './surroundings.js';

export type SearchFlags = BootFlags & {
  /** Selects the operator by a substring of its clients' names. */
  readonly operator?: string;
  readonly jobs?: string;
};

export type RunSetting = {
  /** The localhost ports on which the cluster itself must listen. */
  readonly ports?: readonly number[] | undefined;
  readonly surround: (cluster: Cluster) => Promise<Surroundings>;
};

export type SearchSetup = {
  readonly protocol: Protocol;
  /** Each call boots a new cluster. */
  readonly openStage: () => Promise<OpenStage>;
  /** The maximum number of parallel test environments that the flags allow. */
  readonly jobsMax?: number;
};

/** Both methods run before any cluster boots, and throw UsageError or ClusterError if the flags cannot work. */
export interface CommandProtocol {
  forRun(flags: BootFlags, context: Context): Promise<RunSetting>;
  forSearch(
    flags: SearchFlags,
    options: Omit<StageOptions, 'boot'> & { readonly only: readonly Failure[] },
  ): Promise<SearchSetup>;
}
