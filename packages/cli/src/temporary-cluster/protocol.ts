// What `corral run` and `corral try` need from the protocol that a command speaks.
import type { Cluster } from '@corral/cluster';
import type { Protocol } from '@corral/search';
import type { Failure } from '@corral/witness';
import type { Context } from '../context/context.js';
import type { BootFlags } from './boot.js';
import type { OpenStage, StageOptions } from './stage.js';
import type { Surroundings } from './surroundings.js';

export type SearchFlags = BootFlags & {
  /** A part of the name of the operator's clients. */
  readonly operator?: string;
  readonly jobs?: string;
};

export type RunSetting = {
  /** Ports of localhost that the cluster itself has to serve. */
  readonly ports?: readonly number[] | undefined;
  readonly surround: (cluster: Cluster) => Promise<Surroundings>;
};

export type SearchSetting = {
  readonly protocol: Protocol;
  /** Each call boots a cluster. */
  readonly openStage: () => Promise<OpenStage>;
  /** The flags allow no more stages than this. */
  readonly jobsMax?: number;
};

/** Both methods run before any cluster boots, and throw UsageError or ClusterError for flags that cannot work. */
export interface CommandProtocol {
  forRun(flags: BootFlags, context: Context): Promise<RunSetting>;
  forSearch(
    flags: SearchFlags,
    options: Omit<StageOptions, 'boot'> & { readonly only: readonly Failure[] },
  ): Promise<SearchSetting>;
}
