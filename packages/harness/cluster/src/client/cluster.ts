// The library's main class, with one instance for each cluster. It holds no cluster state itself
// and sends every query to the cluster's daemon, so nothing is lost if the calling process crashes.
import { clientEndpoint } from '@corral/check/faults';
import { resolve } from 'node:path';
import { EtcdClient } from '@corral/etcd-client';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import {
  IdSequence,
  RecordingClient,
  RegisterWorkload,
  SetWorkload,
  Timeline,
  Workload,
  checkMethodArguments,
  isForService,
  toNodeName,
  toNodeNames,
} from '@corral/check';
import type {
  ApiName,
  FaultRecord,
  FaultSpec,
  NodeRef,
  NodeRefs,
  RegisterWorkloadOptions,
  ServiceWorkload,
  SetWorkloadOptions,
  WorkloadOptions,
} from '@corral/check';
import { ClusterError, backoff, checkRemovable, hasErrorCode, systemClock } from '@corral/kit';
import { checkNodeVersion } from '@corral/kit/needed-node';
import type { ExportedCluster } from '@corral/export';
import type { FaultReport } from '@corral/check/service';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import type { Stdio, NodeAccess } from '../nodes/access/access.js';
import { seedEtcdDataDirs, requireOriginalMembers } from './data-import.js';
import { Fleet } from './fleet/fleet.js';
import type { NodeAction, InspectOptions } from '../model/runtime/runtime.js';
import { withValidators } from './dev/cluster-code.js';
import { deployCode, fetchUpgradePlan, runUpgrade } from './rollouts.js';
import type { DevOptions, UpgradeOptions } from './rollouts.js';
import type { CodeRolloutReport } from '../daemon/dev/code-rollout.js';
import type { UpgradePlan } from '../daemon/upgrade/upgrade-plan.js';
import type { UpgradeReport } from '../daemon/upgrade/upgrade-nodes.js';
import { describeForExport, withFaults } from './export/describe.js';
import type { ExportOptions } from './export/describe.js';
import type { ExportDataOptions, ExportedData } from './export/data.js';
import { openAccess, createProviderFromState } from '../nodes/choose-runtime.js';
import { createLazyAccess } from '../nodes/access/lazy-access.js';
import { runOnHost } from '../nodes/access/run-on-host.js';
import { requireLocalPorts, requireStoredPorts } from '../nodes/host/local-port.js';
import { requireNoHostEtcd } from '../nodes/host/host-etcd-units.js';
import { requireRestartable, requireStarted } from './require-started.js';
import { requireEtcd } from '../nodes/host/real-etcd.js';
import { getStoreAdapter } from '../model/store-adapters/adapters.js';
import { readStoreContents } from '../model/store-adapters/contents.js';
import type { StoreContents } from '../model/store-adapters/contents.js';
import { getStoreInfo } from '../model/status/store-info.js';
import { connectV3, toConnectionOptions, listEndpoints } from './store-clients.js';
import type { ClientOptions, Etcd3ClientOptions } from './store-clients.js';
import { execOnNode } from './services/exec.js';
import type { Command, CommandOptions, CommandResult } from './services/exec.js';
import { requirePublishedAddress } from './services/published-address.js';
import type { PublishedAddress } from './services/published-address.js';
import type { RunFaultsOptions } from './services/run-faults.js';
import { ServiceWaiter } from './services/service-waiter.js';
import { FaultShorthands } from './fault-shorthands.js';
import type { FaultOptions } from './fault-shorthands.js';
import { resolveTarget, resolveTargets, listStoreAddresses } from '../model/status/targets.js';
import type { ClusterPlan, ClusterSpec, PlanWarning, Role } from '../model/plan/cluster-plan.js';
import {
  dashboardUrl,
  readDashboardAddress,
  writeRedirectFile,
} from '../model/state/dashboard-address.js';
import { explainFullDisk } from '../model/status/disk-check.js';
import { readMembership } from '../model/status/membership-file.js';
import { withMembership, withoutRemovedNodes } from '../model/status/membership.js';
import { requireUnclaimedAddresses } from './address-conflicts.js';
import { DaemonClient } from './daemon-client.js';
import { LazyFaultProxy } from './fault-proxy.js';
import type { PendingRequestFault, RequestFaultKind } from './fault-proxy.js';
import { fetchMetrics, moveLeader, sumMetric } from './member-requests.js';
import type { MetricLabels } from './member-requests.js';
import { toFaultSpec } from './node-arguments.js';
import type { FaultRequest } from './node-arguments.js';
import { withNodeTimeout } from './node-timeout.js';
import { killAsLeader } from '../daemon/controller/kill-as-leader.js';
import { RequestFaultClient } from './request-fault-client.js';
import { explainDaemonExit } from '../daemon/exit-log.js';
import { startDaemon } from '../daemon/start-daemon.js';
import { findRemovedDaemonPath } from '../daemon/rpc/daemon-paths.js';
import type { ClusterUpdate, EventHistory } from '../model/events/events.js';
import { EventReader, watchDaemon } from './event-reader.js';
import type { WatchOptions } from './event-reader.js';
import type { ClusterProvider, Environment } from '../model/runtime/provider.js';
import { requirePrograms } from '../model/installation/installation.js';
import { ClusterState, listClusters } from '../model/state/cluster-state.js';
import {
  replaceOutdatedDaemon,
  waitForOutdatedDaemon,
  withReplacementLock,
} from './outdated-daemon.js';
import { unknownClusterError } from './unknown-cluster.js';
import {
  stoppedStatus,
  commitIndexOf,
  haveMembersApplied,
  isSettled,
} from '../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../model/status/status.js';
import { canUseQuickFailover } from '../model/store-settings/failover-setting.js';
import { keptAddressWarnings, rejectKeptAddresses } from '../model/store-settings/outside-etcd.js';
import type {
  AddNodeOptions,
  PartialSpec,
  Progress,
  UpOptions,
} from '../model/planner/up-options.js';
import { listServedApis } from '../model/store-settings/v3-setting.js';
import { requireMounts } from '../model/mounts/check-mounts.js';
import { checkNewCluster, createCluster } from './create-cluster.js';
import { explainSource, resolvePartialSpec, withComposeProject } from './resolve-spec.js';
import { applyUp, planUp, requireApplicable } from './up-changes.js';
import { listJoinedContainers, rejoinContainers } from './client-network.js';
import { clusterRules, clusterStaticRules, fleetRules, waiterRules } from './argument-rules.js';
import { resolveHealTargets } from './heal-selection.js';
import type { HealSelector } from './heal-selection.js';
import { waitForAll } from '../daemon/controller/fault-errors.js';

// Fail at import time on an outdated Node version. It cannot run a daemon, and would report a
// running daemon as stopped.
const versionProblem = checkNodeVersion();
if (versionProblem !== undefined) throw new ClusterError('E_UNSUPPORTED_SYSTEM', versionProblem);

export class Cluster extends FaultShorthands {
  static {
    checkMethodArguments('Cluster', this, clusterStaticRules);
    checkMethodArguments('cluster', this.prototype, clusterRules);
    checkMethodArguments('waitFor', ServiceWaiter.prototype, waiterRules);
    checkMethodArguments('fleet', Fleet.prototype, fleetRules);
  }

  readonly name: string;
  /**
   * The cluster's events since this object was created. Updated after calls such as `act`, `inject`
   * and `heal`, and when a workload ends.
   */
  readonly timeline = new Timeline();
  readonly #eventReader: EventReader;
  /** Helpers that poll the cluster until they observe a condition. */
  readonly waitFor: ServiceWaiter;
  /**
   * How long `heal`, `act` and `addNode` wait for a node before they throw ClusterError E_TIMEOUT.
   * Without it, they wait as long as a boot does, which is two minutes.
   */
  nodeTimeoutMs: number | undefined;
  #workloads: readonly (Workload | ServiceWorkload)[] = [];
  readonly #workloadIds = new IdSequence();
  /**
   * The IDs of the faults that this object has injected. `heal` accepts such an ID even after the fault has
   * ended, for example through `forMs`.
   */
  readonly #injectedIds = new Set<number>();
  readonly #unsentStatuses = new Map<string, Promise<ClusterStatus | undefined>>();
  #resetAt = -Infinity;
  readonly #faultProxy = new LazyFaultProxy((url) => killAsLeader(this, url));
  /**
   * Injects faults into the requests that applications send to the URLs from `endpoints`. The HTTP
   * API offers the same feature.
   */
  readonly requests: RequestFaultClient;
  readonly #home: string;
  readonly #state: ClusterState;
  readonly #daemon: DaemonClient;
  readonly #environment: Environment;

  /** Commands on process nodes inherit `environment`. */
  constructor(home: string, name: string, environment: Environment = {}) {
    super();
    this.#environment = { PATH: '/usr/local/bin:/usr/bin:/bin', ...environment };
    this.waitFor = new ServiceWaiter(this, this.#environment);
    this.name = name;
    this.#home = home;
    this.#state = new ClusterState(home, name);
    this.#daemon = new DaemonClient(this.#state);
    this.#eventReader = new EventReader(this.#daemon, this.timeline);
    this.requests = new RequestFaultClient(this.#daemon);
  }

  /**
   * Creates and boots a cluster, and resolves after a test write has succeeded. The name and the node counts
   * have the same defaults as in `corral up`. Throws ClusterError.
   */
  static async up(
    options: Omit<UpOptions, 'spec'> & { readonly spec?: PartialSpec },
  ): Promise<Cluster> {
    const resolved = await resolvePartialSpec('library', options.spec ?? {});
    await createCluster({ ...options, spec: resolved.spec }).catch((error: unknown) => {
      throw explainSource(error, resolved);
    });
    return new Cluster(options.home, resolved.spec.name, options.environment);
  }

  /**
   * Boots the cluster if it does not exist, starts it with the cloud-configs of `spec` if it is
   * stopped, and rolls out the changes in `spec.set` if it is running. New ports and images are added
   * to its plan. Throws ClusterError E_CLUSTER_EXISTS if it differs from `spec` in any other way.
   */
  static async ensure(
    options: UpOptions,
  ): Promise<{ readonly cluster: Cluster; readonly was: 'absent' | 'stopped' | 'running' }> {
    const cluster = new Cluster(options.home, options.spec.name, options.environment);
    const upOptions = { ...options, spec: await withComposeProject(options.spec, options) };
    const { was } = await applyUp(cluster, upOptions, await planUp(cluster, upOptions));
    if (was !== 'absent') requireStarted(cluster.plan, await cluster.status());
    return { cluster, was };
  }

  /**
   * Validates `spec` without creating a cluster, and returns the warnings about its plan. Throws
   * ClusterError. See `checkPlan`.
   */
  static async check(
    home: string,
    spec: ClusterSpec,
    environment?: Environment,
  ): Promise<readonly PlanWarning[]> {
    const fullSpec = await withComposeProject(spec, { home, environment, dryRun: true });
    const warnings = await checkNewCluster({
      home,
      spec: fullSpec,
      environment: environment ?? {},
    });
    return [...(fullSpec.composeProject?.warnings ?? []).map((text) => ({ text })), ...warnings];
  }

  /**
   * Throws ClusterError E_CLUSTER_EXISTS if the cluster does not match `spec`. Differences that the
   * next start or a rollout of settings would apply are allowed.
   */
  async checkSame(spec: ClusterSpec): Promise<void> {
    await requireApplicable(
      await withValidators(
        await withComposeProject(spec, { home: this.#home, dryRun: true }),
        this.#state,
      ),
      this.plan,
      await this.isRunning(),
    );
  }

  /** Throws ClusterError E_UNKNOWN_CLUSTER if the cluster does not exist. */
  static attach(home: string, name: string): Cluster {
    const cluster = new Cluster(home, name);
    if (cluster.#state.exists) return cluster;
    throw unknownClusterError(home, name);
  }

  static list(home: string): readonly string[] {
    return listClusters(home);
  }

  get plan(): ClusterPlan {
    return this.#state.readPlan();
  }

  /**
   * Warnings about nodes that use the address of an etcd outside the cluster, although the user did not
   * choose to keep that address. A cluster that an older version of Corral created can have such nodes.
   */
  get outsideEtcdWarnings(): readonly string[] {
    return keptAddressWarnings(this.plan);
  }

  /** Whether the cluster is removed when the process that booted it exits. `corral run` boots such a cluster. */
  get isTemporary(): boolean {
    return this.#state.isTemporary;
  }

  /** The cluster's state directory. */
  get folder(): string {
    return this.#state.dir;
  }

  /**
   * The URL of the dashboard, which is served while the cluster runs. Undefined if the cluster has
   * never been started with a dashboard.
   */
  get pageUrl(): string | undefined {
    const address = readDashboardAddress(this.folder);
    return address === undefined ? undefined : dashboardUrl(address);
  }

  /**
   * Writes an HTML file that redirects to the dashboard, and returns its path. Pass it to a browser
   * instead of the URL, because other users can read command lines and would see the token.
   */
  pageFile(): string | undefined {
    const address = readDashboardAddress(this.folder);
    return address === undefined ? undefined : writeRedirectFile(this.folder, address);
  }

  /**
   * Starts a stopped cluster with the same nodes, IDs, addresses and data. If `signal` aborts, the
   * cluster is stopped again. Throws ClusterError if a reset was interrupted, or if a node or a service stays down.
   */
  async start(onProgress?: (progress: Progress) => void, signal?: AbortSignal): Promise<void> {
    await this.startAvailable(onProgress, signal);
    requireStarted(this.plan, await this.status());
  }

  /** Like `start`, but accepts that a node or a service stays down, because a later step of `up` may repair it. */
  async startAvailable(
    onProgress: (progress: Progress) => void = () => undefined,
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#rejectInterruptedReset(signal);
    await this.#prepareAndStart(onProgress, signal);
  }

  async #rejectInterruptedReset(signal?: AbortSignal): Promise<void> {
    // Wait for a reset that is still running.
    if (this.#state.hasUnfinishedReset) await this.#daemon.callIfRunning('idle', {}, { signal });
    if (!this.#state.hasUnfinishedReset) return;
    throw new ClusterError(
      'E_FAILED',
      `a reset of "${this.name}" was interrupted, so its data may be partly deleted, and its units stopped`,
      { remedies: [`corral reset -n ${this.name}  # deletes the rest, and starts everything`] },
    );
  }

  async #prepareAndStart(
    onProgress: (progress: Progress) => void,
    signal?: AbortSignal,
  ): Promise<void> {
    rejectKeptAddresses(this.plan);
    await this.replaceOutdatedDaemon(onProgress);
    const text = await this.#provider.prepareStart?.(this.#state, onProgress, signal);
    if (text !== undefined) onProgress({ kind: 'warning', text });
    await this.#start(onProgress, signal).catch((error: unknown) => {
      throw explainFullDisk(error, this.folder);
    });
  }

  /**
   * Replaces the cluster's daemon if an older release of Corral started it, or if its Node binary or its
   * installation has been removed. A warning is sent to `onProgress` first. All faults are healed. Process
   * nodes restart with their data, and container nodes keep running. `start` and `ensure` call this method.
   */
  replaceOutdatedDaemon(onProgress?: (progress: Progress) => void): Promise<void> {
    const outlivesDaemon = (): boolean => capabilitiesOf(this.plan).outlivesDaemon;
    return replaceOutdatedDaemon(this.#state, {
      prepare: () => {
        if (!outlivesDaemon()) {
          requirePrograms();
          requireRestartable(this.plan, `cannot replace the daemon of "${this.name}"`);
        }
        requireEtcd(this.plan);
        const removedPath = findRemovedDaemonPath(this.#state);
        const reason =
          removedPath === undefined
            ? 'which an older release of Corral started'
            : `because ${removedPath} has been removed`;
        const text =
          `replacing the daemon of "${this.name}", ${reason}: ` +
          `faults are healed, and the nodes ${outlivesDaemon() ? 'keep running' : 'restart with their data'}`;
        onProgress?.({ kind: 'warning', text });
      },
      startSuccessor: () =>
        outlivesDaemon() ? startDaemon(this.#state, 'adopt') : this.#start(() => undefined),
    });
  }

  async #start(onProgress: (progress: Progress) => void, signal?: AbortSignal): Promise<void> {
    if (await this.#daemon.isRunningOrAdopt()) {
      signal?.throwIfAborted();
      try {
        // Returns at once if the cluster is up, and waits if a boot is in progress.
        await this.#daemon.boot(onProgress, signal, true);
        return;
      } catch (error) {
        if (!hasErrorCode(error, 'E_KEEPER_GONE')) throw error;
        await this.#daemon.waitForExit();
      }
    }
    requireEtcd(this.plan);
    requireMounts(this.plan);
    await this.#provider.sweep(this.#state, { remove: false });
    requireUnclaimedAddresses(this.#state);
    await requireLocalPorts(this.plan.ports);
    await requireStoredPorts(this.plan.publish?.flatMap(({ hostPort }) => hostPort ?? []) ?? []);
    requireNoHostEtcd(this.plan);
    await startDaemon(this.#state, 'start');
    await this.#daemon.boot(onProgress, signal, true);
  }

  /**
   * Stops all processes gracefully, giving each unit its stop timeout, and keeps all data on disk.
   * `onProgress` is told which units are slow to stop and which had to be killed.
   */
  async stop(onProgress?: (progress: Progress) => void): Promise<void> {
    const params = { remove: false, orderly: true };
    await waitForOutdatedDaemon(this.#state);
    await withReplacementLock(this.#state, async () => {
      const response = await this.#daemon.callIfRunning('shutdown', params, {
        onEvent: onProgress,
      });
      if (response !== undefined) await this.#daemon.waitForExit();
    });
  }

  /**
   * Stops all processes and running workloads, and deletes the cluster with its data. Works even if
   * the daemon is not running. Throws ClusterError E_FOLDER_UNFIT if Corral did not create the
   * directory.
   */
  async down(): Promise<void> {
    this.#state.rejectForeignDir('remove');
    checkRemovable(this.folder);
    const workloadsHalted = Promise.all(this.#workloads.map((workload) => workload.halt()));
    await withReplacementLock(this.#state, async () => {
      // Sweep after the shutdown, because the shutdown may miss a daemon that is already exiting. The sweep
      // removes what that daemon leaves behind.
      await this.#daemon.shutDownAndRemove();
      await this.#provider.sweep(this.#state, { remove: true });
      this.#state.remove();
    });
    await workloadsHalted;
    await this.#faultProxy.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.down();
  }

  /** Whether the cluster's daemon or any of its nodes is running. */
  isRunning(): Promise<boolean> {
    return this.#daemon.isClusterRunning();
  }

  /**
   * Returns the current status. For a stopped cluster, the status is derived from the plan. Pass
   * `units: false` when polling frequently.
   */
  async status(options: Partial<InspectOptions> = {}): Promise<ClusterStatus> {
    const status = await this.#requestStatus(options);
    if (status !== undefined) return status;
    const { plan } = this;
    const stopped = stoppedStatus(plan);
    const membership = readMembership(this.#state.membershipFile);
    const nodes = stopped.nodes.map((node) => withMembership(node, membership));
    const note = explainDaemonExit(this.#state);
    const { publishedPorts } = plan;
    return {
      ...stopped,
      nodes,
      ...getStoreInfo(plan),
      ...(publishedPorts && { publishedPorts }),
      ...(this.#state.isKept && !this.#state.isVerified && { hasNeverBooted: true }),
      ...(note && { notes: [note] }),
    };
  }

  /** Streams the cluster's status changes and events. */
  watch(options: WatchOptions = {}): AsyncIterable<ClusterUpdate> {
    return watchDaemon(this.#daemon, options);
  }

  /** Returns the retained events, or only those after the event with the ID `after`. */
  events(after = 0): Promise<EventHistory> {
    return this.#eventReader.read(after);
  }

  /** Finds a node by its name, a unique prefix of its name, or its role. Throws ClusterError E_UNKNOWN_NODE. */
  async resolve(target: NodeRef, options?: Partial<InspectOptions>): Promise<NodeStatus> {
    return resolveTarget(await this.status(options), toNodeName(target));
  }

  /** Like `resolve`, for a list, for targets that are separated by commas, or for `all`. The nodes' units are omitted. */
  async resolveAll(targets: NodeRefs): Promise<readonly NodeStatus[]> {
    return resolveTargets(await this.status({ units: false }), toNodeNames(targets).join(','));
  }

  /**
   * Resolves the source or destination of a network link to a node name. The special name `client`
   * is returned unchanged. Throws ClusterError E_UNKNOWN_NODE.
   */
  async linkEnd(target: NodeRef): Promise<string> {
    return target === clientEndpoint ? target : this.nameOf(target);
  }

  protected async nameOf(node: NodeRef): Promise<string> {
    const target = toNodeName(node);
    const isName = this.plan.nodes.some(({ name }) => name === target);
    return isName ? target : (await this.resolve(target, { units: false })).name;
  }

  /**
   * Requests the status from the daemon. Requests that are made together, as when a test runs a command on
   * every node, share one call, because each call queries all members.
   */
  #requestStatus(options: Partial<InspectOptions>): Promise<ClusterStatus | undefined> {
    return this.#unsentStatuses.getOrInsertComputed(JSON.stringify(options), async (key) => {
      await Promise.resolve();
      this.#unsentStatuses.delete(key);
      return this.#daemon.callIfRunning('status', { ...options, caller: process.pid });
    });
  }

  async #namesOf(targets: string): Promise<readonly string[]> {
    const names = [...new Set(targets.split(','))];
    const { nodes } = this.plan;
    if (names.every((target) => nodes.some(({ name }) => name === target))) return names;
    return (await this.resolveAll(targets)).map(({ name }) => name);
  }

  /** Starts, stops, restarts or reboots a node, and resolves when that is done. Reports progress as `stop` does. */
  async act(
    target: NodeRef,
    action: NodeAction,
    onProgress?: (progress: Progress) => void,
  ): Promise<ClusterStatus> {
    const node = await this.nameOf(target);
    const call = this.#daemon.call('act', { node, action }, { onEvent: onProgress });
    const status = await withNodeTimeout(this, `${action} ${node}`, call);
    await this.#eventReader.syncTimeline(false);
    return status;
  }

  /**
   * Injects a fault, and resolves when it has taken effect. Nodes may be specified by role, and
   * `node` may be a list such as `n1,n2`, or `all`. Returns undefined for a one-shot fault, which needs
   * no healing. Throws ClusterError E_FAULT_UNAVAILABLE, E_UNKNOWN_NODE or E_FAILED.
   */
  async inject(
    request: FaultRequest,
    options: FaultOptions = {},
  ): Promise<FaultRecord | undefined> {
    const spec = toFaultSpec(request);
    const result = await this.#daemon.call('inject', {
      spec: await this.#resolveNodeNames(spec),
      forMs: options.forMs ?? 0,
      ...(options.allowMisses === true && { allowMisses: true }),
    });
    await this.#eventReader.syncTimeline(false);
    if (result.reach !== undefined) this.reportReach(result.reach, options);
    if (result.id === undefined) return undefined;
    this.#injectedIds.add(result.id);
    return result;
  }

  /** Validates a fault without injecting it. Throws the same validation errors as `inject`. */
  async checkFault(request: FaultRequest): Promise<void> {
    await this.#daemon.call('checkFault', {
      spec: await this.#resolveNodeNames(toFaultSpec(request)),
    });
  }

  async #resolveNodeNames(spec: FaultSpec): Promise<FaultSpec> {
    if ('node' in spec) return { ...spec, node: (await this.#namesOf(spec.node)).join(',') };
    if (!('links' in spec)) return spec;
    const links = spec.links.map(async ({ from, to }) => ({
      from: await this.linkEnd(from),
      to: await this.linkEnd(to),
    }));
    return { ...spec, links: await Promise.all(links) };
  }

  /** Returns the active faults, oldest first. */
  async faults(): Promise<readonly FaultRecord[]> {
    return (await this.#daemon.callIfRunning('faults', {})) ?? [];
  }

  /**
   * Heals the selected faults, or the faults of the selected nodes. Killed nodes are restarted and paused
   * nodes resume. Without an argument, heals all faults, including those of `failNext`. Passing `undefined`
   * also heals all faults, but causes a warning. Throws ClusterError, and heals nothing, if any other
   * argument names no fault or node.
   */
  async heal(...args: readonly [selector?: HealSelector | undefined]): Promise<ClusterStatus> {
    const targets = await resolveHealTargets(args.length === 0 ? {} : args[0], {
      plan: () => this.plan,
      resolveNames: (nodes) => this.#namesOf(nodes),
      isKnownId: async (id) =>
        this.#injectedIds.has(id) || (await this.faults()).some((fault) => fault.id === id),
    });
    // Heal request faults first. One of them may be killing the leader, and the calls below must heal that kill too.
    if (targets.some(({ id, node }) => (id ?? node) === undefined)) await this.#faultProxy.heal();
    // The calls run concurrently, because a member that starts waits for a quorum.
    const calls = targets.map((target) => this.#daemon.call('heal', target));
    await withNodeTimeout(this, 'heal', waitForAll(calls));
    const [first, ...others] = await Promise.all(calls);
    const status = first !== undefined && others.length === 0 ? first : await this.status();
    await this.#eventReader.syncTimeline(false);
    return status;
  }

  /**
   * Restores the state that the cluster had after its boot: all nodes run, no fault is active, and
   * the store is empty or contains its imported data. Stops this object's workloads and cancels
   * pending `failNext` faults. Addresses and added nodes are kept. If authentication is enabled,
   * pass `user` as `root:PASSWORD`; the reset disables authentication. Throws ClusterError.
   */
  async reset({ user }: { readonly user?: string | undefined } = {}): Promise<ClusterStatus> {
    await Promise.all(this.#workloads.map((workload) => workload.halt()));
    this.#resetAt = systemClock.now();
    await this.#faultProxy.reset();
    const status = await (this.plan.data === undefined
      ? this.#resetToEmpty(user)
      : this.#resetToInitialData());
    await this.#faultProxy.ready();
    await this.#eventReader.syncTimeline(false);
    requireStarted(this.plan, status);
    return status;
  }

  async #resetToEmpty(user: string | undefined): Promise<ClusterStatus> {
    if (!(await this.#daemon.isRunningOrAdopt())) await this.#prepareAndStart(() => undefined);
    return this.#daemon.call('reset', { user });
  }

  /** Deletes the nodes' state and restarts them, so that the members load the imported data again. */
  async #resetToInitialData(): Promise<ClusterStatus> {
    requireOriginalMembers(this.plan);
    rejectKeptAddresses(this.plan);
    requireRestartable(this.plan, `cannot reset "${this.name}"`);
    const containers = await listJoinedContainers(this.plan);
    await this.#daemon.callIfRunning('shutdown', { remove: false, orderly: false });
    await this.#daemon.waitForExit();
    this.#state.hasUnfinishedReset = true;
    await this.#provider.sweep(this.#state, { remove: true });
    this.#state.removeNodes();
    seedEtcdDataDirs(this.#state);
    this.#state.hasUnfinishedReset = false;
    await this.startAvailable();
    await rejoinContainers(this.plan, containers);
    return this.status();
  }

  /**
   * Summarizes the keys that clients have written to the store. The result is empty if there is no
   * leader to query.
   */
  async contents(): Promise<StoreContents> {
    const { nodes, leader } = await this.status({ units: false });
    const [url] = nodes.find(({ name }) => name === leader)?.clientUrls ?? [];
    return url === undefined ? { v3Keys: 0, v2Keys: [] } : readStoreContents(url);
  }

  /**
   * Waits at most `withinMs` for the cluster to converge after a fault was injected or healed. It
   * has converged if no leader can be elected, or if all running central nodes follow a leader
   * other than the node `lost` and have caught up with its commit index.
   */
  settle(options: {
    readonly lost?: NodeRef;
    readonly withinMs: number;
    readonly signal?: AbortSignal | undefined;
  }): Promise<ClusterStatus> {
    return waitUntilSettled(() => this.status({ units: false }), options);
  }

  /**
   * Adds a node and waits until it accepts writes. If `signal` aborts, the node is removed again
   * before the promise rejects. If authentication is enabled, adding or removing a central node
   * requires `user` as `root:PASSWORD`.
   */
  async addNode(role: Role, options: AddNodeOptions = {}): Promise<string> {
    const { signal, user, cloudConfig, ignoreUnknown = false, onProgress: onEvent } = options;
    rejectKeptAddresses(this.plan);
    const nodeCountBefore = this.plan.nodes.length;
    // Send an absolute path, because the daemon has a different working directory.
    const nodeFile = cloudConfig && {
      cloudConfig: { ...cloudConfig, ...(cloudConfig.path && { path: resolve(cloudConfig.path) }) },
      ignoreUnknown,
    };
    try {
      const call = this.#daemon.call('addNode', { role, user, nodeFile }, { signal, onEvent });
      return await withNodeTimeout(this, 'add a node', call);
    } catch (error) {
      if (signal?.aborted === true) {
        await this.#daemon.waitUntil(
          'to remove the new node',
          () => this.plan.nodes.length <= nodeCountBefore,
        );
      }
      throw error;
    }
  }

  /** Transfers the leadership to a voting member, and waits until it is the leader. Needs the v3 API. */
  async moveLeader(target: NodeRef): Promise<void> {
    await moveLeader(this, await this.resolve(target, { units: false }));
  }

  /** Reads a node's /metrics, and returns the sum of the samples that have `labels`, or 0 if there are none. */
  async metric(target: NodeRef, name: string, labels: MetricLabels = {}): Promise<number> {
    const text = await fetchMetrics(await this.resolve(target, { units: false }));
    return sumMetric(text, name, labels);
  }

  /** Rolls out code from a working tree to the running nodes, one node at a time. See `deployCode`. */
  dev(options: DevOptions): Promise<CodeRolloutReport> {
    return deployCode(this.#state, this.#daemon, options);
  }

  /** Reboots the running nodes into a new system, one node at a time. See `runUpgrade`. */
  upgrade(options: UpgradeOptions = {}): Promise<UpgradeReport> {
    return runUpgrade(this.#state, this.#daemon, this.#provider, options);
  }

  /** Returns what `upgrade` would do, or the progress of a running upgrade. Changes nothing. */
  upgradePlan(options: UpgradeOptions = {}): Promise<UpgradePlan> {
    return fetchUpgradePlan(this.#state, this.#daemon, this.#provider, options);
  }

  async removeNode(
    target: NodeRef,
    onProgress?: (progress: Progress) => void,
    { user }: { readonly user?: string | undefined } = {},
  ): Promise<ClusterStatus> {
    const node = toNodeName(target);
    checkRemovable(this.#state.nodeDir(node));
    return this.#daemon.call('removeNode', { node, user }, { onEvent: onProgress });
  }

  /**
   * Returns the client URLs of the central nodes (leader first) or of the workers, for your
   * application. Link faults on `client` break connections to these URLs. They do not affect
   * `client()` and `etcd3()`.
   */
  async endpoints(role: Role = 'central'): Promise<readonly string[]> {
    return listEndpoints(await this.status({ units: false }), role);
  }

  /**
   * Like `endpoints`, but the URLs lead through a fault proxy, so that `failNext` can fail the
   * application's requests. They are valid until `down`.
   */
  witnessed(): Promise<readonly string[]> {
    return this.#faultProxy.urls(async () => {
      const { nodes } = await this.status({ units: false });
      return toConnectionOptions({ nodes }, { role: 'central' }).endpoints;
    });
  }

  /**
   * Injects a fault into the next request whose name matches `request`, or into the `count`th
   * match. Use the names that `corral try` prints, with `*` as a wildcard. Call `hit` on the result
   * to wait for the request. Only requests to the URLs from `witnessed` are affected. Throws
   * ClusterError E_CONFIG if `witnessed` has not been called.
   */
  failNext(request: string, kind: RequestFaultKind, count = 1): Promise<PendingRequestFault> {
    return this.#faultProxy.failNext(request, kind, count);
  }

  /** Returns a v2 client for all running nodes, or for those with one role. */
  async client(options: ClientOptions = {}): Promise<EtcdClient> {
    return new EtcdClient(toConnectionOptions(await this.status(), options));
  }

  /** Like `client`, but for the v3 API. Throws ClusterError E_CONFIG if the cluster does not serve that API. */
  async etcd3(options: Etcd3ClientOptions = {}): Promise<Etcd3Client> {
    return connectV3(this.plan, await this.status(), options);
  }

  /** Creates a workload for your own service: clients that `add` unique IDs, and a final `read` of all IDs. */
  workload(options: SetWorkloadOptions): SetWorkload;
  /** Creates a workload for your own service: clients that `read` and `write` shared keys. */
  workload(options: RegisterWorkloadOptions): RegisterWorkload;
  /** Creates a workload: clients that send requests to etcd and record the responses as a history. */
  workload(options?: WorkloadOptions): Workload;
  workload(
    options: WorkloadOptions | SetWorkloadOptions | RegisterWorkloadOptions = {},
  ): Workload | ServiceWorkload {
    const resetAt = this.#resetAt;
    const events = {
      cluster: this,
      marks: () => this.timeline.marks.filter(({ at }) => at >= resetAt),
      catchUp: () => this.#eventReader.syncTimeline(true),
    };
    const serviceEnvironment = { ...events, ids: this.#workloadIds };
    const workload =
      'write' in options
        ? new RegisterWorkload(options, serviceEnvironment)
        : isForService(options)
          ? new SetWorkload(options, serviceEnvironment)
          : new Workload(options, {
              ...events,
              stores: async () =>
                listStoreAddresses(
                  await this.status(),
                  options.through && toNodeNames(options.through),
                ),
              api: getStoreAdapter(this.plan).api,
              couldBeQuicker: canUseQuickFailover(this.plan),
            });
    this.#workloads = [...this.#workloads.filter(({ isHalted }) => !isHalted), workload];
    return workload;
  }

  /**
   * Injects a seeded schedule of faults into the nodes that run your service, by default for two minutes.
   * After each round of faults, the unit must run on all those nodes, and every running workload must make
   * progress. Throws ClusterError E_TIMEOUT if the service does not recover.
   */
  async runFaults(options: RunFaultsOptions = {}): Promise<FaultReport> {
    const { runFaults } = await import('./services/run-faults.js');
    const running = this.#workloads.filter(
      ({ isHalted, counts }) => !isHalted && counts.acknowledged > 0,
    );
    return runFaults(this, running, options, this.#environment);
  }

  /**
   * Creates a client that sends single requests through chosen nodes, and records them as histories.
   * By default, it sends each request through every API that the cluster serves.
   */
  recordingClient({
    apis = listServedApis(this.plan),
  }: { readonly apis?: readonly ApiName[] } = {}): RecordingClient {
    return new RecordingClient({
      apis,
      stores: async (node) =>
        listStoreAddresses(
          await this.status({ units: false }),
          node === undefined ? undefined : [node],
        ),
      marks: () => this.timeline.marks,
    });
  }

  /**
   * Returns a client for the units that fleet schedules. Only nodes whose cloud-config starts
   * fleet.service take part.
   */
  fleet(): Fleet {
    return new Fleet(this);
  }

  /**
   * Runs a shell script, or a program with its arguments, on a node. Resolves with any exit code.
   * Throws ClusterError E_TIMEOUT, or E_FAILED if the node is down or paused, or becomes so.
   */
  async exec(target: NodeRef, command: Command, options?: CommandOptions): Promise<CommandResult> {
    const node = await this.resolve(target, { units: false });
    return execOnNode(this, node, command, { ...options, environment: this.#environment });
  }

  /** Returns the host's address for a port that the named node publishes. Throws ClusterError E_NODE_LACKS. */
  published(node: NodeRef, port: number): PublishedAddress {
    return requirePublishedAddress(this.plan, toNodeName(node), port);
  }

  /**
   * Gives access to a node, for running commands and shells, copying files and reading logs. Unless `target`
   * is a status, each operation fetches the node's current one. Throws ClusterError E_UNKNOWN_NODE for a role.
   */
  access(target: NodeStatus | NodeRef, environment: Environment): NodeAccess {
    const name = toNodeName(target);
    const open = (node: NodeStatus): NodeAccess =>
      openAccess({ state: this.#state, plan: this.plan, node, environment });
    if (typeof target === 'object' && 'state' in target) return open(target);
    const { nodes } = stoppedStatus(this.plan);
    const node = nodes.find((candidate) => candidate.name === name);
    if (node === undefined) {
      const names = nodes.map((candidate) => candidate.name).join(' ');
      const message = `access() needs the full name of a node (${names}) or the result of resolve(), not "${name}"`;
      throw new ClusterError('E_UNKNOWN_NODE', message);
    }
    return createLazyAccess(open(node), async () =>
      open(await this.resolve(name, { units: false })),
    );
  }

  /** Like `NodeAccess.run`, but runs the command on the host. Corral's own programs come first in its PATH. */
  runHere(args: readonly string[], stdio: Stdio, environment: Environment): Promise<number> {
    return runOnHost(args, stdio, environment);
  }

  /** Describes the cluster for the exporters, which write deployment files for other machines. */
  async exported(options: ExportOptions = {}): Promise<ExportedCluster> {
    // Request the status first, because that makes the daemon update the membership file that is read below.
    await this.status({ units: false });
    const plan = withoutRemovedNodes(this.plan, readMembership(this.#state.membershipFile));
    return withFaults(describeForExport(plan, options), await this.faults());
  }

  /**
   * Writes the cluster's data to a directory, from which a cluster on other machines can start. See
   * export/data.ts.
   */
  async exportData(
    options: ExportDataOptions,
    environment: Environment = {},
  ): Promise<ExportedData> {
    const { nodes } = await this.status({ units: false });
    const { exportData } = await import('./export/data.js');
    const plan = withoutRemovedNodes(this.plan, readMembership(this.#state.membershipFile));
    return exportData({ state: this.#state, plan, nodes, environment }, options);
  }

  keeperLog(lines = 20): string {
    return this.#state.lastDaemonLogLines(lines).join('\n');
  }

  get #provider(): ClusterProvider {
    return createProviderFromState(this.#state);
  }
}

/**
 * The delays between the status polls of `settle`. An election takes 1 to 2 s, and polling in a tight loop
 * for that long would take CPU time away from the members.
 */
const settleBackoff = { firstMs: 10, maxMs: 50 };

async function waitUntilSettled(
  getStatus: () => Promise<ClusterStatus>,
  options: Parameters<Cluster['settle']>[0],
): Promise<ClusterStatus> {
  const deadline = systemClock.now() + options.withinMs;
  const delays = backoff(settleBackoff);
  const lost = options.lost ? toNodeName(options.lost) : undefined;
  let commitIndex: number | undefined;
  for (;;) {
    const status = await getStatus();
    if (systemClock.now() >= deadline) return status;
    if (isSettled(status, lost)) {
      // Clients may still be writing, so only wait for the entries that were committed when the
      // cluster first settled.
      commitIndex ??= commitIndexOf(status.nodes);
      if (haveMembersApplied(status.nodes, commitIndex)) return status;
    }
    await systemClock.sleep(delays.next(), { signal: options.signal });
  }
}
