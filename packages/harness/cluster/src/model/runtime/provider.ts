// The runtime operations that commands need when no daemon is running: before a cluster exists, and
// after its daemon has exited. The daemon operates a running cluster through `NodeRuntime`.
import type { Step } from '@corral/kit';
import type { ClusterPlan, ClusterSpec, PlanWarning } from '../plan/cluster-plan.js';
import type { ClusterState } from '../state/cluster-state.js';
import type { TakenAddresses } from './taken-addresses.js';

export type Environment = Readonly<Record<string, string | undefined>>;

export type ChosenPlan = {
  readonly plan: ClusterPlan;
  readonly warnings: readonly PlanWarning[];
};

export type PrepareOptions = {
  readonly signal?: AbortSignal | undefined;
  /** If false, missing images are not pulled from a registry. */
  readonly pull?: boolean | undefined;
  /** If false, an image that has to be built is not tagged `latest`. */
  readonly setsLatest?: boolean;
};

export type SystemImageOptions = PrepareOptions & {
  readonly mayBuild?: boolean;
  readonly needsDisks?: boolean;
};

export interface ClusterProvider {
  /**
   * Chooses free addresses and ports, and returns a plan that uses them. If the provider has
   * `release`, the addresses are reserved until it is called. Otherwise the boot may find them taken, and
   * the next call gets them in `taken`. Throws ClusterError.
   */
  choose(home: string, spec: ClusterSpec, taken?: readonly TakenAddresses[]): Promise<ChosenPlan>;
  /**
   * Releases the addresses that `choose` reserved. Call it once the daemon is running or the boot
   * has been abandoned. Absent if `choose` reserves nothing.
   */
  release?(): void;
  /** Builds whatever the nodes need and is still missing, such as their image. Throws ClusterError. */
  prepare(
    home: string,
    spec: ClusterSpec,
    onStep: (step: Step) => void,
    options?: PrepareOptions,
  ): Promise<void>;
  /**
   * Returns the image for the nodes: the one with this `name`, or else this installation's, which
   * is built if it is missing. Absent if nodes have no image. Throws ClusterError.
   */
  systemImage?(
    name: string | undefined,
    onStep: (step: Step) => void,
    options?: SystemImageOptions,
  ): Promise<string>;
  /**
   * Checks that the host has what the plan needs, before anything is created. Returns a summary
   * line for the user. Throws ClusterError.
   */
  preflight(plan: ClusterPlan, home: string): Promise<string>;
  /**
   * Gives the stopped nodes the mount sources of `plan`, and keeps their data. Absent if nodes
   * read their mounts from the plan at each start. Throws ClusterError.
   */
  rebindMounts?(state: ClusterState, plan: ClusterPlan, signal?: AbortSignal): Promise<void>;
  /**
   * Gets what a start needs to replace the containers that were removed. Returns a warning if files were lost with
   * them. Absent if nodes have no containers. Throws ClusterError.
   */
  prepareStart?(
    state: ClusterState,
    onStep: (step: Step) => void,
    signal?: AbortSignal,
  ): Promise<string | undefined>;
  /**
   * Returns the bytes that the cluster, or one of its nodes, has outside the cluster's directory. Absent if nodes keep
   * everything in that directory. Throws if the size cannot be measured.
   */
  measureData?(state: ClusterState, node?: string): Promise<number>;
  /** Whether any node of the cluster is running. Commands call this when there is no daemon to query. */
  hasRunningNodes(state: ClusterState): Promise<boolean>;
  /**
   * Kills the host processes that an exited daemon left running. With `remove`, deletes the
   * cluster's Docker resources.
   */
  sweep(state: ClusterState, options: { readonly remove: boolean }): Promise<void>;
}
