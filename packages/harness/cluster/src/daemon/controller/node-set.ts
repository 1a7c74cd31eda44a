// Holds a cluster's current plan and the handles of its nodes, and reports their status.
import { ClusterError, errorFields } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import { hasLoggedRemoval } from '../../model/status/boot-errors.js';
import { joinNames } from './boot.js';
import { PortPublisher } from '../publish/port-publisher.js';
import type { RecordEvent } from '../../model/events/events.js';
import type { FaultManager } from './faults.js';
import { DamageTracker } from './node-damage.js';
import { findStoreDiskFault, withDiskWatch } from './node-disks.js';
import type { DiskFault } from './node-disks.js';
import { StatusCollector } from './status-collector.js';
import { MembershipTracker } from '../../model/status/membership-tracker.js';
import { listSpareAddresses } from '../../model/plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import type {
  InspectOptions,
  NodeInfo,
  NodeHandle,
  NodeRuntime,
} from '../../model/runtime/runtime.js';
import { SharedQuery } from '../../model/runtime/shared-query.js';
import { isCentral } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { getStoreAdapter } from '../../model/store-adapters/adapters.js';
import type { StoreAdapter } from '../../model/store-adapters/store-adapter.js';

export type NodeSetOptions = {
  readonly plan: ClusterPlan;
  readonly runtime: NodeRuntime;
  readonly writePlan: (plan: ClusterPlan) => void;
  /** Returns the host ports of all clusters in the same home directory, including stopped ones. */
  readonly readReservedPorts?: () => ReadonlySet<number>;
  /** The path at which the last known member list is saved. */
  readonly membershipFile?: string;
  /** Stores whether a reset is deleting data, so that a start can tell if the daemon died during it. */
  readonly resetRecord?: { hasUnfinishedReset: boolean };
  /** Whether an earlier daemon has booted the cluster successfully. */
  readonly hasBooted?: boolean;
  /** Records an event when a fault is injected or healed, and when a node is added or removed. */
  readonly recordEvent?: RecordEvent | undefined;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
};

/**
 * How many status queries may run at once. With a limit of one, a query that waits for a hung node would
 * delay the next caller.
 */
const concurrentStatusesMax = 2;

export class NodeSet {
  readonly handles = new Map<string, NodeHandle>();
  readonly store: StoreAdapter;
  readonly collector: StatusCollector;
  readonly membership: MembershipTracker;
  readonly damage: DamageTracker;
  readonly publisher: PortPublisher;
  /** The warnings from each node's last start, by node name. */
  readonly warnings = new Map<string, readonly string[]>();
  /** The leader according to the last status. */
  leader: string | null = null;
  timings: ClusterStatus['timings'] = { total: 0, steps: [] };
  readonly #options: NodeSetOptions;
  readonly #faults: FaultManager;
  /** One shared query for each combination of options that `status` has been called with. */
  readonly #statusQueries = new Map<string, SharedQuery<ClusterStatus>>();
  #plan: ClusterPlan;

  constructor(options: NodeSetOptions, faults: FaultManager) {
    this.#faults = faults;
    this.#options = options;
    this.#plan = options.plan;
    this.store = getStoreAdapter(options.plan);
    const { runtime, clock, logger } = options;
    this.membership = new MembershipTracker(clock, this.store, options.membershipFile);
    this.damage = new DamageTracker(clock);
    this.publisher = new PortPublisher({
      runtime,
      clock,
      logger,
      prng: options.prng,
      getPlan: () => this.#plan,
      setPlan: (plan) => this.setPlan(plan),
      readReservedPorts: options.readReservedPorts ?? (() => new Set()),
      findHandle: (name) => this.handles.get(name),
    });
    runtime.setPublishedRelays?.(this.publisher);
    this.collector = new StatusCollector({
      runtime,
      clock,
      store: this.store,
      membership: this.membership,
      damage: this.damage,
      getPlan: () => this.#plan,
      getTimings: () => this.timings,
      listWarnings: (name) => this.warnings.get(name) ?? [],
      listFaults: (name) => this.#faults.listLabels(name),
      findDiskFault: (name) => this.findDiskFault(name),
      findPortProblem: (port) => this.publisher.findProblem(port),
    });
    runtime.watchStores?.((node) => this.#recordObservation(node));
    for (const node of this.#plan.nodes) this.handles.set(node.name, runtime.create(node));
  }

  get plan(): ClusterPlan {
    return this.#plan;
  }

  list(): readonly NodeHandle[] {
    return [...this.handles.values()];
  }

  /** Returns a node's handle. Throws ClusterError E_UNKNOWN_NODE. */
  getHandle(name: string): NodeHandle {
    const handle = this.handles.get(name);
    if (handle !== undefined) return handle;
    throw new ClusterError(
      'E_UNKNOWN_NODE',
      `no node "${name}" in "${this.#plan.name}". Nodes: ${joinNames(this.#plan.nodes)}`,
    );
  }

  async setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    this.#options.writePlan(plan);
    await this.#options.runtime.setPlan(plan);
  }

  /** Gives nodes that are down a new plan each, which applies from their next start. */
  replaceNodes(changed: readonly NodePlan[]): Promise<void> {
    for (const node of changed) this.handles.set(node.name, this.#options.runtime.create(node));
    const nodes = this.#plan.nodes.map(
      (node) => changed.find(({ name }) => name === node.name) ?? node,
    );
    return this.setPlan({ ...this.#plan, nodes });
  }

  /** Moves nodes that are down to addresses that no node has. */
  changeAddresses(names: readonly string[]): Promise<void> {
    const addresses = listSpareAddresses(this.#plan);
    const nodes = names.map((name) => this.getHandle(name).plan);
    return this.replaceNodes(
      nodes.map((node, i) => ({ ...node, address: addresses[i] ?? node.address })),
    );
  }

  /** Pass `units: false` for a status that is cheap enough to poll. */
  status(options?: InspectOptions): Promise<ClusterStatus> {
    const { units = true, fresh = false, asTold = false, pidOf } = options ?? {};
    const key = [units, fresh, asTold, pidOf].join();
    const collect = () => this.collectStatus((handle) => handle.inspect(options), units);
    const createQuery = () => new SharedQuery(collect, concurrentStatusesMax);
    return this.#statusQueries.getOrInsertComputed(key, createQuery).run();
  }

  async collectStatus(
    inspect: (handle: NodeHandle) => Promise<NodeInfo>,
    isThorough = false,
  ): Promise<ClusterStatus> {
    const status = await this.collector.collect(this.list(), inspect, isThorough);
    this.leader = status.leader;
    return status;
  }

  /** Watches the disk of `node`, or of all nodes, while `work` runs. See `withDiskWatch`. */
  watchDisks<T>(
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
    node?: string,
  ): Promise<T> {
    const nodes = async (): Promise<readonly NodeStatus[]> =>
      (await this.status({ units: false })).nodes.filter(({ name, removed }) =>
        node === undefined ? removed !== true : name === node,
      );
    const getHandle = (name: string): NodeHandle => this.getHandle(name);
    return withDiskWatch({ nodes, getHandle, clock: this.#options.clock, signal }, work);
  }

  findDiskFault(name: string): DiskFault | undefined {
    return findStoreDiskFault(this.#faults.list(), this.plan, name);
  }

  /**
   * Whether the node's member was removed from the member list. Also reads the node's log, because the
   * removal may have happened while no daemon was running, and the other members may not be up yet to report
   * it.
   */
  async detectRemoval(name: string): Promise<boolean> {
    const handle = this.getHandle(name);
    if (!isCentral(handle.plan)) return false;
    await this.status({ units: false });
    if (await hasLoggedRemoval(handle)) this.membership.markRemoved(name);
    return this.membership.isRemoved(name);
  }

  /**
   * Saves the role and the settings that were observed on a node in the plan. The node's links then follow
   * them, and they remain known while the node is down.
   */
  async #recordObservation(node: NodePlan): Promise<void> {
    const { runtime, writePlan, logger } = this.#options;
    const nodes = this.#plan.nodes.map((other) => (other.name === node.name ? node : other));
    this.#plan = { ...this.#plan, nodes };
    try {
      // Update the runtime before writing the plan, so that the links are updated even if the disk is full.
      const applied = runtime.setPlan(this.#plan);
      await Promise.all([applied, Promise.resolve().then(() => writePlan(this.#plan))]);
    } catch (error) {
      logger.error('cannot apply the observed settings', {
        node: node.name,
        ...errorFields(error),
      });
    }
  }
}
