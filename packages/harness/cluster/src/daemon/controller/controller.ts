// Manages the nodes of a cluster: boots them, reports their status, adds and removes them, and
// injects and heals faults. It reaches nodes only through the `NodeRuntime` interface. It runs in
// the daemon (daemon/main.ts), and commands call it over the control socket.
import { ClusterError, errorMessage } from '@corral/kit';
import { errorFields } from '@corral/kit/internal';
import type { Clock, Logger, Prng } from '@corral/kit';
import type { FaultRecord, FaultSpec } from '@corral/check';
import { getAffectedNodes } from '@corral/check/faults';
import { takesDown } from '@corral/check/internal/faults';
import {
  explainTimeout,
  adjustRemediesAfterRollback,
  hasLoggedRemoval,
  removedNodeError,
} from '../../model/status/boot-errors.js';
import { bootCluster, joinNames, verifyAddedNode } from './boot.js';
import type { BootContext } from './boot.js';
import { BootRoster } from './boot-roster.js';
import { resetCluster } from './reset.js';
import { rollOutCode, rollOutDiscovery } from '../dev/code-rollout.js';
import { InspectorRelays } from '../dev/inspector-relays.js';
import { findUnit } from '../dev/components.js';
import { findInheritedCode } from '../dev/inherited-code.js';
import { rollOutSettings } from '../dev/settings-rollout.js';
import { loadValidators } from '../../model/installation/load-validators.js';
import type { Setting } from '../../model/store-settings/component-options.js';
import { listInspectorTargets } from '../dev/inspector-targets.js';
import type { CodeRolloutReport, CodeRolloutRequest } from '../dev/code-rollout.js';
import { PortPublisher } from '../publish/port-publisher.js';
import { groupLeaderLast } from '../rollout/select-nodes.js';
import type { RolloutCaller, RolloutEnvironment } from '../rollout/environment.js';
import type { RecordEvent } from '../../model/events/events.js';
import { FaultManager } from './faults.js';
import { killAsLeader } from './kill-as-leader.js';
import { listMemberLinks, requireNoExternalVoters } from './member-links.js';
import {
  DamageTracker,
  isStartFailure,
  listDamageWarnings,
  requirePossibleQuorum,
  withRepairRemedy,
} from './node-damage.js';
import { findDiskFault, hasWorkingDisk, waitUnlessDiskFails, withDiskWatch } from './node-disks.js';
import type { DiskFault } from './node-disks.js';
import { StatusCollector } from './status-collector.js';
import { checkNewWorker } from './new-member.js';
import { RequestFaultTracker } from './request-faults.js';
import { canFormQuorum } from '../../model/status/damage.js';
import { withoutRemovedNodes } from '../../model/status/membership.js';
import { MembershipTracker } from '../../model/status/membership-tracker.js';
import { findUnstartedMember, registerMember, unregisterMember } from './membership.js';
import type { MembershipView } from './membership.js';
import { prepareAddedNode } from '../../model/planner/added-node.js';
import type { NodeFileRequest } from '../../model/planner/added-node.js';
import { planAddableRules } from '../../model/planner/node-rules.js';
import { planToSpec } from '../../model/planner/up-command.js';
import { withCurrentMembers } from '../../model/planner/current-members.js';
import type { ClusterPlan, ClusterSpec, NodePlan, Role } from '../../model/plan/cluster-plan.js';
import type {
  HealTarget,
  NodeAction,
  InspectOptions,
  NodeStopResult,
  NodeInfo,
  NodeHandle,
  NodeRuntime,
} from '../../model/runtime/runtime.js';
import { reloadNodeConfig } from '../../model/planner/reload.js';
import {
  currentRole,
  votersOf,
  isCentral,
  isElecting,
  membersOf,
  withoutProblems,
} from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus, StepTiming } from '../../model/status/status.js';
import { UpgradeManager } from '../upgrade/upgrade-manager.js';
import type { NewSystem } from '../upgrade/system-change.js';
import type { UpgradePlan } from '../upgrade/upgrade-plan.js';
import type { UpgradeReport, UpgradeRequest } from '../upgrade/upgrade-nodes.js';
import { getStoreAdapter } from '../../model/store-adapters/adapters.js';
import type { StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { rankEndpoints } from './port-routing.js';
import { stopWithProgress } from '../../model/runtime/stop-node.js';
import type { Warn } from '../../model/runtime/stop-node.js';
import { cleanStop } from '../../model/runtime/runtime.js';
import { withBootTimeout } from '../../model/runtime/boot-timeout.js';
import { requireRelayedLinks } from '../../model/plan/bare-limits.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';

export type ControllerOptions = {
  readonly plan: ClusterPlan;
  readonly runtime: NodeRuntime;
  readonly writePlan: (plan: ClusterPlan) => void;
  /** The path at which the last known member list is saved. */
  readonly membershipFile?: string;
  /** Whether an earlier daemon has booted the cluster successfully. */
  readonly hasBooted?: boolean;
  /** Records an event when a fault is injected or healed, and when a node is added or removed. */
  readonly recordEvent?: RecordEvent | undefined;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
};

/** Long enough for several election timeouts. */
const electionWaitMs = 10_000;
const pollIntervalMs = 50;

export class Controller {
  readonly #options: ControllerOptions;
  readonly #handles = new Map<string, NodeHandle>();
  readonly #store: StoreAdapter;
  readonly #collector: StatusCollector;
  readonly #membership: MembershipTracker;
  readonly #damage: DamageTracker;
  readonly #inspectors: InspectorRelays;
  readonly #publisher: PortPublisher;
  readonly faults: FaultManager;
  readonly requestFaults: RequestFaultTracker;
  readonly upgrades: UpgradeManager;
  #plan: ClusterPlan;
  /** From each node's last start, by node name. */
  readonly #warnings = new Map<string, readonly string[]>();
  /** How often each node has been started or stopped deliberately, by node name. */
  readonly #actionCounts = new Map<string, number>();
  #lastChange: Promise<unknown> = Promise.resolve();
  #pendingChanges = 0;
  /** The leader according to the last status. */
  #leader: string | null = null;
  #timings: { total: number; steps: StepTiming[] } = { total: 0, steps: [] };

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#plan = options.plan;
    this.#store = getStoreAdapter(options.plan);
    const { runtime, clock, logger } = options;
    this.upgrades = new UpgradeManager(options.prng);
    this.#membership = new MembershipTracker(clock, this.#store, options.membershipFile);
    this.#damage = new DamageTracker(clock);
    this.#inspectors = new InspectorRelays(clock);
    this.#publisher = new PortPublisher({
      runtime,
      clock,
      logger,
      getPlan: () => this.#plan,
      setPlan: (plan) => this.#setPlan(plan),
      findHandle: (name) => this.#handles.get(name),
    });
    this.#collector = new StatusCollector({
      runtime,
      clock,
      store: this.#store,
      membership: this.#membership,
      damage: this.#damage,
      getPlan: () => this.#plan,
      getTimings: () => this.#timings,
      listWarnings: (name) => this.#warnings.get(name) ?? [],
      listFaults: (name) => this.faults.listLabels(name),
      findDiskFault: (name) => this.#findDiskFault(name),
      findPortProblem: (port) => this.#publisher.findProblem(port),
    });
    runtime.watchPowerActions?.((name) => this.#countAction(name));
    runtime.watchStores?.((node) => this.#recordObservation(node));
    for (const node of this.#plan.nodes) this.#handles.set(node.name, runtime.create(node));
    this.faults = new FaultManager({
      runtime,
      clock,
      logger,
      getHandle: (name) => this.#getHandle(name),
      start: async (name) => {
        await this.#startUnlessRemoved(name, () => this.#start(name));
      },
      store: options.plan.etcd === undefined ? 'corral' : 'etcd',
      hasRecovered: async (name) => hasWorkingDisk(await this.status({ units: false }), name),
      chooseSeed: () => options.prng.below(2 ** 31),
      listMemberLinks: () => listMemberLinks(this.#plan),
      recordEvent: options.recordEvent,
    });
    const { requests } = runtime;
    this.requestFaults = new RequestFaultTracker({
      requests,
      clock,
      killLeader: (url) => this.#killAsLeader(url),
    });
  }

  /** Rejects with ClusterError. */
  async boot(emit: (event: unknown) => void, signal: AbortSignal): Promise<void> {
    const steps: StepTiming[] = [];
    this.#timings = { total: 0, steps };
    await this.#servePorts();
    await this.#publisher.publish();
    await this.upgrades.revertUnverified([...this.#handles.values()]);
    for (const { name } of this.#plan.nodes) {
      await this.#reloadCloudConfig(name);
      for (const text of this.#warnings.get(name) ?? []) emit({ kind: 'warning', text });
    }
    const total = await this.#watchDisks(signal, (bootSignal) =>
      bootCluster({ ...this.#bootContext(bootSignal), steps, emit }),
    );
    this.#timings = { total, steps };
    // A port that was taken while the cluster was stopped must not keep the user from its data.
    for (const text of this.#publisher.listWarnings()) emit({ kind: 'warning', text });
    await this.#updateInspectors();
    this.#collector.markDisturbed();
    if (this.#options.hasBooted === true) await this.#reportDamage(emit);
    // Ignore errors here, because the next upgrade also releases the locks.
    const rolloutEnv = this.#rolloutEnvironment({ emit, signal });
    await this.upgrades.releaseLocks(this.#plan, rolloutEnv).catch(() => undefined);
  }

  /** Whether a client has sent data to the cluster. Also true if that cannot be determined. */
  async hasClients(): Promise<boolean> {
    return (await this.#options.runtime.clients?.isUsed()) ?? true;
  }

  async #servePorts(): Promise<void> {
    const { ports = [] } = this.#plan;
    if (ports.length === 0) return;
    await this.#options.runtime.clients?.servePorts(ports, () =>
      rankEndpoints(
        [...this.#handles.values()].filter(({ plan }) => !this.#membership.isUnlisted(plan.name)),
        this.faults.list(),
        this.#leader,
      ),
    );
  }

  /** Adds values of `--publish` and `--load-image`. Changes nothing if it throws ClusterError. */
  addRules(rules: Pick<ClusterSpec, 'publish' | 'loadImage'>): Promise<void> {
    return this.#serialize(() => {
      const spec = {
        ...planToSpec(this.#plan),
        publish: rules.publish,
        loadImage: rules.loadImage,
      };
      return this.#publisher.publish(planAddableRules(spec, this.#plan));
    });
  }

  #bootContext(signal: AbortSignal): Omit<BootContext, 'steps' | 'emit'> {
    return {
      ...this.#options,
      plan: this.#plan,
      store: this.#store,
      getHandle: (name) => this.#getHandle(name),
      start: (name) => this.#recordStart(name, this.#getHandle(name).start()),
      status: () => this.status({ units: false }).then(withoutProblems),
      hasUnstartedMember: this.#membership.current.others.some(({ name }) => name === ''),
      isRemoved: (name) => this.#membership.isUnlisted(name),
      detectRemoval: (name) => this.#detectRemoval(name),
      signal,
    };
  }

  /** Remembers why `starting` fails, for the status. */
  async #recordStart(name: string, starting: Promise<void>): Promise<void> {
    this.#damage.forget(name);
    await starting.catch(async (error: unknown) => {
      await this.#damage.recordFailedStart(this.#getHandle(name), error);
      throw error;
    });
    await this.#publisher.refresh();
  }

  /** Warns about each damaged node. Throws ClusterError E_NO_QUORUM if there are too many. */
  async #reportDamage(emit: (event: unknown) => void): Promise<void> {
    const status = await this.status({ units: false });
    requirePossibleQuorum(status);
    for (const text of listDamageWarnings(status)) emit({ kind: 'warning', text });
  }

  /** Watches the disk of `node`, or of all nodes, while `work` runs. See `withDiskWatch`. */
  #watchDisks<T>(
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
    node?: string,
  ): Promise<T> {
    const nodes = async (): Promise<readonly NodeStatus[]> =>
      (await this.status({ units: false })).nodes.filter(({ name, removed }) =>
        node === undefined ? removed !== true : name === node,
      );
    const getHandle = (name: string): NodeHandle => this.#getHandle(name);
    return withDiskWatch({ nodes, getHandle, clock: this.#options.clock, signal }, work);
  }

  #findDiskFault(name: string): DiskFault | undefined {
    return findDiskFault(this.faults.list(), name, this.#plan.name);
  }

  /** The log covers a removal while no daemon was watching, when the other members may not be up yet. */
  async #detectRemoval(name: string): Promise<boolean> {
    const handle = this.#getHandle(name);
    if (!isCentral(handle.plan)) return false;
    await this.status({ units: false });
    if (await hasLoggedRemoval(handle)) this.#membership.markRemoved(name);
    return this.#membership.isRemoved(name);
  }

  /**
   * Runs `start`, unless the node's member was removed and would only exit again. Resolves to
   * whether it was removed. A paused node is always resumed.
   */
  async #startUnlessRemoved(name: string, start: () => Promise<void>): Promise<boolean> {
    if (this.#membership.isRemoved(name)) {
      // Read the member list again, because the user may have added the member back.
      const { nodes } = await this.status({ units: false });
      const node = nodes.find((candidate) => candidate.name === name);
      if (node?.removed === true && node.state !== 'paused') return true;
    }
    try {
      await start();
      return false;
    } catch (error) {
      if (await this.#detectRemoval(name).catch(() => false)) return true;
      throw isStartFailure(error)
        ? withRepairRemedy(error, await this.status({ units: false }))
        : error;
    }
  }

  /** Restores the state that the cluster had after its boot. See `resetCluster`. Throws ClusterError. */
  reset(signal: AbortSignal, user?: string): Promise<void> {
    return this.#serializeReset(() =>
      this.#watchDisks(signal, (resetSignal) =>
        resetCluster({
          ...this.#bootContext(resetSignal),
          hasBooted: true,
          healAll: () => {
            // The reset starts the nodes itself, so that it can go on without a damaged one.
            for (const name of this.#handles.keys()) this.faults.forgetNode(name);
            return this.heal({});
          },
          start: async (name) => {
            await this.#startUnlessRemoved(name, () => this.#act(name, 'start'));
          },
          user,
        }),
      ),
    );
  }

  /**
   * Starts the nodes of a booted cluster that are down, whether they powered themselves off, were
   * stopped or were killed. A node that a fault took down stays down, unless all nodes are down.
   * Damaged members that prevent a quorum are restarted, because they may have been repaired.
   */
  async startDownNodes(emit: (event: unknown) => void, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const status = await this.status({ units: false });
    const nodes = status.nodes.filter(({ removed }) => removed !== true);
    const isDown = ({ state }: NodeStatus): boolean => state === 'stopped' || state === 'killed';
    const downNodes = nodes.filter(isDown);
    const isDownByFault = ({ name }: NodeStatus): boolean =>
      this.faults.list().some(({ spec }) => takesDown(spec, name));
    const neededVoters = canFormQuorum(status) ? [] : votersOf(nodes);
    const preventsQuorum = (node: NodeStatus): boolean =>
      neededVoters.includes(node) &&
      node.state === 'running' &&
      node.damage !== undefined &&
      this.#findDiskFault(node.name) === undefined;
    const nodesToStart =
      downNodes.length === nodes.length
        ? downNodes
        : nodes.filter((node) => (isDown(node) && !isDownByFault(node)) || preventsQuorum(node));
    if (nodesToStart.length === 0) return this.#reportDamage(emit);
    const startedAt = clock.now();
    const step = { kind: 'step', name: 'nodes that were off' } as const;
    emit({ ...step, state: 'started' });
    const roster = new BootRoster({
      ...this.#bootContext(signal),
      plan: { ...this.#plan, nodes: nodesToStart.map(({ name }) => this.#getHandle(name).plan) },
      hasBooted: true,
      start: (name) => this.act(name, 'start'),
    });
    await roster.waitForStarts(
      roster.handles.map(({ plan }) => plan),
      'the nodes to start',
    );
    signal.throwIfAborted();
    const ms = Math.round(clock.now() - startedAt);
    emit({ ...step, state: 'done', ms, text: joinNames(roster.handles.map(({ plan }) => plan)) });
    await this.#reportDamage(emit);
  }

  /** Attaches to nodes that a previous daemon left running. */
  async adopt(): Promise<void> {
    await this.#options.runtime.setPlan(this.#plan);
    await this.#options.runtime.adopt();
    await this.#updateInspectors();
    // Only log the error if another process has taken a port, because the running nodes still need
    // a daemon.
    await Promise.all([this.#servePorts(), this.#publisher.publish()]).catch((error: unknown) => {
      this.#options.logger.error('cannot listen on a port', errorFields(error));
    });
  }

  /** Files on disk are kept unless `remove` is set. With `orderly`, the nodes first shut down gracefully. */
  async shutdown(
    options: { readonly orderly: boolean; readonly remove: boolean },
    warn: Warn = () => undefined,
  ): Promise<void> {
    this.faults.close();
    this.#inspectors.close();
    const handles = [...this.#handles.values()];
    if (!options.remove)
      await Promise.all(handles.map(({ plan }) => this.faults.releaseMachine(plan.name)));
    if (options.orderly) await this.#stopAll(warn);
    const { runtime } = this.#options;
    const runtimeKillsNodes = options.remove && runtime.canRemoveRunningNodes === true;
    if (!runtimeKillsNodes) await Promise.all(handles.map((handle) => handle.kill()));
    await Promise.all([this.#publisher.close(), runtime.close(options.remove)]);
  }

  /**
   * Stops the workers, then the followers, then the leader. Nodes send final requests to etcd while
   * they stop, so etcd must stay available for as long as possible.
   */
  async #stopAll(warn: Warn): Promise<void> {
    const { nodes, leader } = await this.status({ units: false });
    for (const group of groupLeaderLast(nodes, leader)) {
      await Promise.all(group.map(({ name }) => this.#stopNode(this.#getHandle(name), warn)));
    }
  }

  /** Also cuts short a graceful shutdown in progress. */
  async killAll(): Promise<void> {
    await Promise.all([...this.#handles.values()].map((handle) => handle.kill()));
  }

  /** Pass `units: false` for a status that is cheap enough to poll. */
  status(options?: InspectOptions): Promise<ClusterStatus> {
    return this.#collectStatus((handle) => handle.inspect(options), options?.units !== false);
  }

  async #collectStatus(
    inspect: (handle: NodeHandle) => Promise<NodeInfo>,
    isThorough = false,
  ): Promise<ClusterStatus> {
    const status = await this.#collector.collect([...this.#handles.values()], inspect, isThorough);
    this.#leader = status.leader;
    return status;
  }

  /** Returns the last lines of a node's etcd log. Throws ClusterError E_UNKNOWN_NODE. */
  async storeLog(name: string, lines: number): Promise<readonly string[]> {
    return this.#getHandle(name).lastLogLines(lines);
  }

  /**
   * Starts, stops, restarts or reboots a node. This ends a fault that keeps the node down, but not
   * faults on its disk, clock or links. Throws ClusterError.
   */
  async act(name: string, action: NodeAction, warn?: Warn): Promise<void> {
    const run = (): Promise<void> => this.#act(name, action, warn);
    if (action === 'stop') await run();
    else if (await this.#startUnlessRemoved(name, run))
      throw removedNodeError(this.#getHandle(name));
  }

  async #act(name: string, action: NodeAction, warn: Warn = () => undefined): Promise<void> {
    const handle = this.#getHandle(name);
    this.#countAction(name);
    if (action === 'reboot') {
      await this.#inspectors.whileDetached(name, () => this.#reboot(handle, warn));
      this.faults.forgetNode(name);
      return;
    }
    // A damaged node may be up already, and only a new boot shows whether it has been repaired.
    if (action !== 'start' || this.#damage.has(name)) await this.#stopNode(handle, warn);
    this.faults.forgetNode(name);
    if (action !== 'stop') await this.#start(name);
    this.#collector.markDisturbed();
  }

  /** Returns undefined for a one-shot fault, which needs no healing. Throws ClusterError. */
  async inject(spec: FaultSpec, forMs: number): Promise<FaultRecord | undefined> {
    requireRelayedLinks(this.#plan, spec);
    if (spec.kind === 'no-leader') {
      await this.status({ units: false });
      const { current } = this.#membership;
      requireNoExternalVoters(current);
      // Throws if only one member is left.
      listMemberLinks(withoutRemovedNodes(this.#plan, current));
    }
    if ('node' in spec)
      for (const name of getAffectedNodes(spec)) if (takesDown(spec, name)) this.#countAction(name);
    return this.faults.inject(spec, forMs).finally(() => this.#publisher.refresh());
  }

  #killAsLeader(url: string): Promise<string> {
    const status = (options: InspectOptions): Promise<ClusterStatus> => this.status(options);
    const kill = (node: string): Promise<unknown> => this.inject({ kind: 'kill', node }, 0);
    return killAsLeader({ status, kill }, url);
  }

  /** Healing all faults also ends the request faults. */
  async heal(target: HealTarget): Promise<void> {
    if (this.faults.list().length > 0) this.#collector.markDisturbed();
    await this.#heal(target).catch((error: unknown) => {
      // The node is now down because it is damaged, which no further healing repairs.
      if (isStartFailure(error)) this.faults.forgetNode(String(error.details['node']));
      throw error;
    });
  }

  async #heal(target: HealTarget): Promise<void> {
    if (target.id !== undefined) await this.faults.heal(target.id);
    else if (target.node !== undefined) await this.faults.healNode(target.node);
    else await Promise.all([this.faults.healAll(), this.requestFaults.cancelPending()]);
  }

  /**
   * Adds a node, boots it and waits until it accepts a write. A central node joins as an etcd
   * member. The node is removed again if it fails to come up or if `signal` aborts. Throws
   * ClusterError.
   */
  addNode(
    role: Role,
    signal: AbortSignal = new AbortController().signal,
    user?: string,
    { ownFile, warn }: { readonly ownFile?: NodeFileRequest; readonly warn?: Warn } = {},
  ): Promise<string> {
    return this.#serialize(async () => {
      const { runtime, clock } = this.#options;
      const startedAt = clock.wallTime();
      const status = await this.status({ units: false });
      const running = status.nodes.filter(({ state }) => state === 'running');
      const code = await findInheritedCode(
        running.map(({ name }) => this.#getHandle(name)),
        role,
      );
      const { node, warnings } = prepareAddedNode(this.#plan, role, ownFile, code);
      requireMounts(this.#plan, [node]);
      requirePossibleQuorum(status);
      if (role === 'worker') checkNewWorker(node, this.#plan, status);
      for (const text of warnings) warn?.(text);
      const placedNode = await runtime.allocate(node);
      const environment =
        role === 'central'
          ? await registerMember(placedNode, await this.#membershipView(user), this.#store)
          : placedNode.environment;
      const plan = { ...placedNode, environment };
      this.#handles.set(plan.name, runtime.create(plan));
      try {
        await this.#setPlan({ ...this.#plan, nodes: [...this.#plan.nodes, plan] });
        await this.#publisher.publish();
        code.copyTo(this.#getHandle(plan.name));
        await this.#start(plan.name, signal);
        const handle = this.#getHandle(plan.name);
        const warning = await this.#watchDisks(
          signal,
          (writeSignal) => verifyAddedNode(this.#bootContext(writeSignal), handle),
          plan.name,
        );
        if (warning !== undefined)
          this.#warnings.set(plan.name, [...(this.#warnings.get(plan.name) ?? []), warning]);
        // Record the new member, so that its removal can be recognized.
        if (role === 'central') await this.status({ units: false });
      } catch (error) {
        await this.#remove(this.#getHandle(plan.name), user).catch((cause: unknown) => {
          warn?.(`${plan.name} could not be removed again: ${errorMessage(cause)}`);
          throw error;
        });
        throw adjustRemediesAfterRollback(error);
      }
      this.#options.recordEvent?.(
        { kind: 'member', node: plan.name, role, change: 'added' },
        startedAt,
      );
      return plan.name;
    });
  }

  /** A central node is removed from the etcd membership before it is stopped. Throws ClusterError. */
  removeNode(name: string, warn: Warn = () => undefined, user?: string): Promise<void> {
    return this.#serialize(async () => {
      const startedAt = this.#options.clock.wallTime();
      const handle = this.#getHandle(name);
      await this.#remove(handle, user, warn);
      const role = currentRole(handle.plan);
      this.#options.recordEvent?.(
        { kind: 'member', node: name, role, change: 'removed' },
        startedAt,
      );
    });
  }

  /** Deploys code from a working tree, or removes such code. See `rollOutCode`. */
  async dev(request: CodeRolloutRequest, context: RolloutCaller): Promise<CodeRolloutReport> {
    const { runtime } = this.#options;
    const { name, etcd } = this.#plan;
    if (etcd !== undefined && request.component.program === 'etcd2' && request.text !== undefined) {
      const message = `"${name}" runs etcd ${etcd.version}, so none of its nodes would run this code`;
      const remedies = ["choose a cluster that runs Corral's etcd: -n NAME"] as const;
      throw new ClusterError('E_CONFIG', message, { remedies });
    }
    const rolloutEnv = this.#rolloutEnvironment(context);
    const warn = (text: string): void => rolloutEnv.emit({ kind: 'warning', text });
    const rollOut = (): Promise<CodeRolloutReport> =>
      request.component.renewal.by === 'cluster'
        ? rollOutDiscovery(request, runtime.discovery, rolloutEnv)
        : rollOutCode(request, rolloutEnv);
    if (request.text === undefined) return this.#serializeReset(rollOut, warn);
    const report = await this.#serialize(rollOut);
    if (request.inspect !== true) return report;
    const names = report.nodes.map(({ node }) => node);
    const inspectors = await this.#inspectors.describeAll(names, warn, findUnit(request.component));
    return { ...report, inspectors };
  }

  /** See `rollOutSettings`. */
  set(settings: readonly Setting[], context: RolloutCaller): Promise<void> {
    return this.#serialize(() =>
      rollOutSettings(settings, {
        ...this.#rolloutEnvironment(context),
        discovery: this.#options.runtime.discovery,
        getPlan: () => this.#plan,
        setPlan: (plan) => this.#setPlan(plan),
      }),
    );
  }

  upgrade(request: UpgradeRequest, context: RolloutCaller): Promise<UpgradeReport> {
    return this.#serialize(() =>
      this.upgrades.run(request, this.#plan, this.#rolloutEnvironment(context)),
    );
  }

  planUpgrade(system: NewSystem, context: RolloutCaller): Promise<UpgradePlan> {
    return this.upgrades.plan(system, this.#plan, this.#rolloutEnvironment(context));
  }

  /** Whether a change to the nodes, their code or their system is running or queued. */
  get isChanging(): boolean {
    return this.#pendingChanges > 0;
  }

  /** Resolves when the changes that are running or queued have finished. */
  async idle(): Promise<void> {
    await this.#lastChange;
  }

  #rolloutEnvironment({ emit, signal }: RolloutCaller): RolloutEnvironment {
    const lastInfo = new Map<NodeHandle, NodeInfo>();
    const serves = async ({ clientUrls: [url] }: NodeHandle): Promise<boolean> =>
      url !== undefined && (await this.#store.isServing(url));
    const inspect = async (node: NodeHandle): Promise<NodeInfo> => {
      // If etcd responds, the node is running and cached unit states are good enough. Fresh ones
      // would require running a command in each container.
      const info = await node.inspect({ units: true, asTold: await serves(node) });
      lastInfo.set(node, info);
      return info;
    };
    return {
      getHandle: (name) => this.#getHandle(name),
      // A rollout checks the units that worked before it, and ignores older problems.
      status: () => this.#collectStatus(inspect).then(withoutProblems),
      quickStatus: () =>
        this.#collectStatus(async (node) => lastInfo.get(node) ?? inspect(node)).then(
          withoutProblems,
        ),
      isServing: serves,
      actionCount: (name) => this.#actionCounts.get(name) ?? 0,
      debuggers: this.#inspectors,
      emit,
      clock: this.#options.clock,
      signal,
    };
  }

  /** First waits for an ongoing election or a slow leader, since both are temporary. */
  async #membershipView(user: string | undefined): Promise<MembershipView> {
    const { clock } = this.#options;
    const deadline = clock.now() + electionWaitMs;
    let status = await this.status({ units: false });
    const canSeeAll = status.nodes.every(({ unreachable }) => unreachable === undefined);
    while (canSeeAll && isElecting(status) && clock.now() < deadline) {
      await clock.sleep(pollIntervalMs);
      status = await this.status({ units: false });
    }
    return { status, faults: this.faults.list(), wallTime: clock.wallTime(), user };
  }

  async #stopNode(handle: NodeHandle, warn: Warn): Promise<void> {
    const stop = (): Promise<NodeStopResult> =>
      this.#inspectors.whileDetached(handle.plan.name, () => handle.stop());
    await stopWithProgress(handle, stop, { clock: this.#options.clock, warn });
    await this.#publisher.refresh();
  }

  /** The boot timeout does not include the time that the node takes to stop. */
  async #reboot(handle: NodeHandle, warn: Warn): Promise<void> {
    const { clock } = this.#options;
    let booted = Promise.resolve();
    const stopped = new Promise<NodeStopResult>((resolve) => {
      booted = handle.reboot(resolve);
      // Also resolve `stopped` if the reboot fails early. `#waitForBoot` then throws the error.
      booted.finally(() => resolve(cleanStop)).catch(() => undefined);
    });
    await stopWithProgress(handle, () => stopped, { clock, warn });
    void this.#publisher.refresh();
    await this.#waitForBoot(handle.plan.name, booted, 'reboot');
  }

  async #start(name: string, signal: AbortSignal = new AbortController().signal): Promise<void> {
    this.#countAction(name);
    await this.#reloadCloudConfig(name);
    await this.faults.prepareStart(name);
    await this.#waitForBoot(name, this.#getHandle(name).start(), 'start', signal);
  }

  async #waitForBoot(
    name: string,
    booted: Promise<void>,
    verb: string,
    signal: AbortSignal = new AbortController().signal,
  ): Promise<void> {
    const { clock } = this.#options;
    const recorded = this.#recordStart(name, booted);
    const wait = (bootSignal: AbortSignal): Promise<void> =>
      withBootTimeout(clock, recorded, `${name} to ${verb}`, bootSignal).catch(
        async (error: unknown) => {
          throw await explainTimeout(error, [this.#getHandle(name)]);
        },
      );
    const findFault = (): DiskFault | undefined => this.#findDiskFault(name);
    const ready = this.#watchDisks(signal, wait, name);
    await waitUnlessDiskFails(ready, { handle: this.#getHandle(name), findFault, clock });
  }

  #countAction(name: string): void {
    this.#collector.markDisturbed();
    this.#actionCounts.set(name, (this.#actionCounts.get(name) ?? 0) + 1);
  }

  /**
   * Rereads the cloud-config of a node that is down, so that it boots with the file's current
   * contents and the cluster's current members. See `reloadNodeConfig`.
   */
  async #reloadCloudConfig(name: string): Promise<void> {
    const shared = await loadValidators(this.#getHandle(name).devDir, ['coreos-cloudinit']);
    const { state } = await this.#getHandle(name).inspect({ units: false });
    if (state !== 'stopped' && state !== 'killed') return;
    const before = this.#getHandle(name).plan;
    const { node: reloaded, warnings } = reloadNodeConfig(this.#plan, before, {
      validators: { shared },
    });
    const node = withCurrentMembers(this.#plan, this.#membership.current, reloaded);
    this.#warnings.set(name, warnings);
    if (node === before) return;
    this.#handles.set(name, this.#options.runtime.create(node));
    const nodes = this.#plan.nodes.map((other) => (other.name === name ? node : other));
    await this.#setPlan({ ...this.#plan, nodes });
  }

  async #remove(
    handle: NodeHandle,
    user: string | undefined,
    warn: Warn = () => undefined,
  ): Promise<void> {
    const { name } = handle.plan;
    const status = await this.status({ units: false });
    const { nodes, otherMembers } = status;
    // Without access to the member list, only the node's log shows a removal with etcdctl.
    if (
      membersOf(nodes).every(({ raft }) => raft === null) &&
      nodes.some((node) => node.unreachable)
    )
      await this.#detectRemoval(name);
    const isMember = isCentral(handle.plan) && !this.#membership.isRemoved(name);
    if (isMember || findUnstartedMember(handle.plan, otherMembers) !== undefined) {
      requirePossibleQuorum(status);
      await unregisterMember(handle.plan, await this.#membershipView(user), this.#store);
    }
    this.faults.forgetNode(name);
    await this.faults.releaseLinks(name);
    await this.faults.releaseMachine(name);
    // Stop gracefully, so that the node's units can still report their shutdown to the remaining
    // cluster.
    await this.#stopNode(handle, warn);
    await this.#options.runtime.remove(handle);
    this.#handles.delete(name);
    await this.#setPlan({
      ...this.#plan,
      nodes: this.#plan.nodes.filter((node) => node.name !== name),
    });
    this.#membership.forget(name);
    this.#damage.forget(name);
    await this.#publisher.publish();
  }

  /** Runs changes one at a time, because each builds on the plan that the previous one left. */
  #serialize<T>(change: () => Promise<T>): Promise<T> {
    this.#pendingChanges += 1;
    const result = this.#lastChange.then(change).finally(async () => {
      await this.#updateInspectors();
      this.#pendingChanges -= 1;
    });
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  /**
   * A reset does not wait for a debugger. Paused programs are resumed before it joins the queue,
   * because a rollout ahead of it may be waiting for them.
   */
  #serializeReset<T>(
    reset: () => Promise<T>,
    warn: Warn = (text) => this.#options.logger.warn(text),
  ): Promise<T> {
    return this.#inspectors.whileResumed(() => this.#serialize(reset), warn);
  }

  /** Offers the inspector of each program whose code opens one. A failure is only logged. */
  async #updateInspectors(): Promise<void> {
    const { runtime, logger } = this.#options;
    try {
      await this.#inspectors.update(listInspectorTargets(this.#handles, runtime.discovery));
    } catch (error) {
      logger.error('cannot offer an inspector', errorFields(error));
    }
  }

  /** Saves a node's observed role and settings, which then apply to its links and while it is down. */
  async #recordObservation(node: NodePlan): Promise<void> {
    const { runtime, writePlan, logger } = this.#options;
    const nodes = this.#plan.nodes.map((other) => (other.name === node.name ? node : other));
    this.#plan = { ...this.#plan, nodes };
    try {
      // Start this first, so that the links follow even if the disk is full.
      const applied = runtime.setPlan(this.#plan);
      await Promise.all([applied, Promise.resolve().then(() => writePlan(this.#plan))]);
    } catch (error) {
      logger.error('cannot apply the observed settings', {
        node: node.name,
        ...errorFields(error),
      });
    }
  }

  async #setPlan(plan: ClusterPlan): Promise<void> {
    this.#plan = plan;
    this.#options.writePlan(plan);
    await this.#options.runtime.setPlan(plan);
  }

  #getHandle(name: string): NodeHandle {
    const handle = this.#handles.get(name);
    if (handle !== undefined) return handle;
    throw new ClusterError(
      'E_UNKNOWN_NODE',
      `no node "${name}" in "${this.#plan.name}". Nodes: ${joinNames(this.#plan.nodes)}`,
    );
  }
}
