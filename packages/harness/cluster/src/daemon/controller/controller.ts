// Boots, resets and shuts down a cluster, and injects and heals its faults. It creates the parts
// that do the daemon's other jobs, which daemon/main.ts calls directly. All of them reach nodes
// only through the `NodeRuntime` interface.
import { ClusterError, errorFields } from '@corral/kit';
import type { FaultRecord, FaultSpec } from '@corral/check';
import { getAffectedNodes, takesDown } from '@corral/check/faults';
import type { OneShotResult } from '@corral/check/faults';
import { bootCluster, createStepRunner, joinNames, startServices } from './boot.js';
import { BootTracker } from './boot-tracker.js';
import { resumeService } from './compose-start.js';
import { resetCluster } from './reset.js';
import { InspectorRelays } from '../dev/inspector-relays.js';
import { groupLeaderLast } from '../rollout/select-nodes.js';
import { FaultManager } from './faults.js';
import type { InjectionOptions } from './faults.js';
import { HealingLog } from './healing-log.js';
import { killAsLeader } from './kill-as-leader.js';
import { listMemberLinks, requireNoExternalVoters } from './member-links.js';
import { requirePossibleQuorum } from './node-damage.js';
import { hasWorkingDisk } from './node-disks.js';
import { RequestFaultTracker } from './request-faults.js';
import { withoutRemovedNodes } from '../../model/status/membership.js';
import { planAddableRules } from '../../model/planner/node-rules.js';
import { planToSpec } from '../../model/planner/up-command.js';
import type { ClusterSpec } from '../../model/plan/cluster-plan.js';
import { stopDependentsFirst } from '../../model/plan/compose-order.js';
import { withBootTimeout } from '../../model/runtime/boot-timeout.js';
import type { HealTarget, InspectOptions, NodeHandle } from '../../model/runtime/runtime.js';
import type { ClusterStatus, StepTiming } from '../../model/status/status.js';
import { UpgradeManager } from '../upgrade/upgrade-manager.js';
import { rankEndpoints } from './port-routing.js';
import type { Warn } from '../../model/runtime/stop-node.js';
import { requireRelayedLinks } from '../../model/plan/bare-limits.js';
import { NodeSet } from './node-set.js';
import type { NodeSetOptions } from './node-set.js';
import { NodeLifecycle } from './node-lifecycle.js';
import { ChangeQueue } from './change-queue.js';
import { createRolloutEnvironment } from './rollouts.js';
import type { ControllerParts } from './parts.js';
import { widenPowerLoss } from './shared-power.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';
import { selectNodesToStart } from './down-nodes.js';
import { installReplacements } from '../dev/install-replacements.js';

export class Controller implements ControllerParts {
  readonly options: NodeSetOptions;
  readonly nodes: NodeSet;
  readonly lifecycle: NodeLifecycle;
  readonly changes: ChangeQueue;
  readonly faults: FaultManager;
  readonly healings: HealingLog;
  readonly inspectors: InspectorRelays;
  readonly upgrades: UpgradeManager;
  readonly requestFaults: RequestFaultTracker;

  constructor(options: NodeSetOptions) {
    const { runtime, clock, logger } = options;
    this.options = options;
    this.upgrades = new UpgradeManager(options.prng);
    this.inspectors = new InspectorRelays(clock);
    this.healings = new HealingLog(clock);
    this.faults = new FaultManager({
      runtime,
      clock,
      logger,
      getHandle: (name) => this.nodes.getHandle(name),
      start: (name) => this.healings.track(name, () => this.lifecycle.heal(name)),
      changeAddresses: (names) => this.nodes.changeAddresses(names),
      getPlan: () => this.nodes.plan,
      hasRecovered: async (name) => hasWorkingDisk(await this.nodes.status({ units: false }), name),
      chooseSeed: () => options.prng.below(2 ** 31),
      listMemberLinks: () => listMemberLinks(this.nodes.plan),
      recordEvent: options.recordEvent,
    });
    this.nodes = new NodeSet(options, this.faults);
    this.lifecycle = new NodeLifecycle(options, this.nodes, this.faults, this.inspectors);
    this.changes = new ChangeQueue(options, this.nodes, this.inspectors);
    const { requests } = runtime;
    this.requestFaults = new RequestFaultTracker({
      requests,
      clock,
      killLeader: (url) => this.#killAsLeader(url),
    });
  }

  /** Takes the addresses of a cluster that has just been planned. Throws ClusterError. */
  async claimAddresses(signal: AbortSignal): Promise<void> {
    const { runtime, clock } = this.options;
    if (runtime.claimAddresses === undefined) return;
    await withBootTimeout(clock, runtime.claimAddresses(), "the cluster's network", signal).finally(
      () => {
        // This also replaces the error of a failed claim, after which the command would create the cluster again.
        if (this.lifecycle.isShuttingDown)
          throw new ClusterError('E_FAILED', 'the cluster was shut down before its nodes started');
      },
    );
  }

  /** Boots the cluster, and sends progress events and warnings to `emit`. Rejects with ClusterError. */
  async boot(emit: (event: unknown) => void, signal: AbortSignal): Promise<void> {
    const steps: StepTiming[] = [];
    this.nodes.timings = { total: 0, steps };
    await this.#servePorts();
    await this.nodes.publisher.publish();
    await this.upgrades.revertUnverified(this.nodes.list());
    for (const { name } of this.nodes.plan.nodes) {
      await this.lifecycle.refreshPlan(name, { rejectsInvalid: true });
      for (const text of this.nodes.warnings.get(name) ?? []) emit({ kind: 'warning', text });
    }
    await installReplacements(this.nodes.plan, this.nodes.list(), this.options.runtime.discovery);
    const total = await this.nodes.watchDisks(signal, (bootSignal) =>
      bootCluster({ ...this.lifecycle.bootContext(bootSignal), steps, emit }),
    );
    this.nodes.timings = { total, steps };
    await this.changes.updateInspectors();
    this.nodes.collector.startRecoveryPeriod();
    if (this.options.hasBooted === true) await this.#requirePossibleQuorum();
    // Ignore errors here, because the next upgrade also releases the locks.
    const rolloutEnv = createRolloutEnvironment(this, { emit, signal });
    await this.upgrades.releaseLocks(this.nodes.plan, rolloutEnv).catch(() => undefined);
  }

  /** Whether a client has sent data to the cluster. Also true if that cannot be determined. */
  async hasClients(): Promise<boolean> {
    return (await this.options.runtime.clients?.isUsed()) ?? true;
  }

  async #servePorts(): Promise<void> {
    const { ports = [] } = this.nodes.plan;
    if (ports.length === 0) return;
    await this.options.runtime.clients?.servePorts(ports, () =>
      rankEndpoints(
        this.nodes.list().filter(({ plan }) => !this.nodes.membership.isUnlisted(plan.name)),
        this.faults.list(),
        this.nodes.leader,
      ),
    );
  }

  /** Adds `--publish` and `--load-image` rules to the plan. Changes nothing if it throws ClusterError. */
  addRules(rules: Pick<ClusterSpec, 'publish' | 'loadImage'>): Promise<void> {
    return this.changes.run(() => {
      const spec = {
        ...planToSpec(this.nodes.plan),
        publish: rules.publish,
        loadImage: rules.loadImage,
      };
      return this.nodes.publisher.publish(planAddableRules(spec, this.nodes.plan));
    });
  }

  /** Throws ClusterError E_NO_QUORUM if too many nodes are damaged. */
  async #requirePossibleQuorum(): Promise<void> {
    requirePossibleQuorum(await this.nodes.status({ units: false }));
  }

  /** Restores the state that the cluster had after its boot. See `resetCluster`. Throws ClusterError. */
  reset(signal: AbortSignal, user?: string): ReturnType<typeof resetCluster> {
    let healedFaults: readonly FaultRecord[] = [];
    return this.changes.runReset(() =>
      this.nodes.watchDisks(signal, (resetSignal) =>
        resetCluster({
          ...this.lifecycle.bootContext(resetSignal),
          hasBooted: true,
          resetRecord: this.options.resetRecord,
          healAll: () => {
            healedFaults = this.faults.list();
            // Drop the faults that keep nodes down instead of healing them. The reset starts the nodes
            // itself, so that it can continue without a damaged node.
            for (const name of this.nodes.handles.keys()) this.faults.forgetNode(name);
            return this.heal({});
          },
          start: async (name) => {
            const isHealing = healedFaults.some(({ spec }) => takesDown(spec, name));
            await this.lifecycle.startUnlessRemoved(name, () =>
              this.lifecycle.runAction(name, 'start', { isHealing }),
            );
          },
          user,
        }),
      ),
    );
  }

  /** Brings back the parts of a running cluster that are down, except for those that a fault affects. */
  async startDownNodes(emit: (event: unknown) => void, signal: AbortSignal): Promise<void> {
    const { clock, runtime } = this.options;
    const faults = this.faults.list();
    const hasDiscoveryFault = faults.some(({ spec }) => spec.kind === 'discovery');
    if (!hasDiscoveryFault && (await runtime.discovery.needsStart?.()) === true)
      await runtime.discovery.start();
    const nodesToStart = selectNodesToStart(await this.nodes.status({ units: false }), faults);
    const tracker = new BootTracker({
      ...this.lifecycle.bootContext(signal),
      plan: {
        ...this.nodes.plan,
        nodes: nodesToStart.map(({ name }) => this.nodes.getHandle(name).plan),
      },
      hasBooted: true,
      start: (name) => this.lifecycle.act(name, 'start'),
    });
    const listNodes = () => tracker.handles.map(({ plan }) => plan);
    const goal = (): string => tracker.describeStarts(listNodes()) ?? 'the nodes';
    const runStep = createStepRunner({ clock, emit, signal, steps: [] }, tracker);
    if (nodesToStart.length > 0) {
      await runStep('nodes that were off', goal, async (onProgress) => {
        await tracker.waitForStarts(listNodes(), 'the nodes to start', onProgress);
        signal.throwIfAborted();
        return joinNames(listNodes());
      });
    }
    const services = await this.#resumeServices();
    if (services.length > 0)
      await startServices({ clock, signal, hasBooted: true, emit }, services, runStep);
    await this.#requirePossibleQuorum();
  }

  /** Resumes the Compose services that are not up, and returns their nodes. */
  async #resumeServices(): Promise<readonly NodeHandle[]> {
    if (this.nodes.plan.compose === undefined) return [];
    const { nodes } = await this.nodes.status({ units: false });
    const resumptions = nodes
      .filter(({ state, faults }) => state === 'running' && faults.length === 0)
      .map(({ name }) => this.nodes.getHandle(name))
      .map(async (handle) => ((await resumeService(handle)) ? [handle] : []));
    return (await Promise.all(resumptions)).flat();
  }

  /** Attaches to nodes that a previous daemon left running. */
  async adopt(): Promise<void> {
    await this.options.runtime.setPlan(this.nodes.plan);
    await this.options.runtime.adopt();
    await Promise.all(this.nodes.list().map(async ({ unitFaults }) => unitFaults?.adopt?.())).catch(
      (error: unknown) => {
        this.options.logger.error('cannot resume the paused units', errorFields(error));
      },
    );
    await this.changes.updateInspectors();
    // Only log the error if another process has taken a port, because the running nodes still need
    // a daemon.
    await Promise.all([this.#servePorts(), this.nodes.publisher.publish()]).catch(
      (error: unknown) => {
        this.options.logger.error('cannot listen on a port', errorFields(error));
      },
    );
  }

  /**
   * Stops all nodes and closes the runtime. Files on disk are kept unless `remove` is set. With `orderly`,
   * the nodes first shut down gracefully.
   */
  async shutdown(
    options: { readonly orderly: boolean; readonly remove: boolean },
    warn: Warn = () => undefined,
  ): Promise<void> {
    this.lifecycle.isShuttingDown = true;
    try {
      this.faults.close();
      this.inspectors.close();
      const handles = this.nodes.list();
      if (!options.remove)
        await Promise.all(handles.map(({ plan }) => this.faults.releaseMachine(plan.name)));
      if (options.orderly) await this.#stopAll(warn);
      const { runtime } = this.options;
      const runtimeKillsNodes = options.remove && runtime.canRemoveRunningNodes === true;
      if (!runtimeKillsNodes) await Promise.all(handles.map((handle) => handle.kill()));
      await Promise.all([this.nodes.publisher.close(), runtime.close(options.remove)]);
    } catch (error) {
      // Allow nodes to start again, because the daemon keeps running after a failed shutdown.
      this.lifecycle.isShuttingDown = false;
      throw error;
    }
  }

  /** The services of a Compose project do not depend on the other nodes, so both stop at the same time. */
  async #stopAll(warn: Warn): Promise<void> {
    const { nodes, leader } = await this.nodes.status({ units: false });
    const [workers = [], ...memberGroups] = groupLeaderLast(nodes, leader).map((group) =>
      group.map(({ name }) => this.nodes.getHandle(name)),
    );
    const services = workers.filter(({ plan }) => plan.compose !== undefined);
    const otherWorkers = workers.filter((handle) => !services.includes(handle));
    await Promise.all([
      stopDependentsFirst(services, (handle) => this.lifecycle.stop(handle, warn)),
      this.#stopLeaderLast(otherWorkers, memberGroups, warn),
    ]);
  }

  /**
   * Stops the workers, then etcd's clients on the members, then the followers, then the leader. Units send
   * final requests while they stop, to etcd or to other services on the members.
   */
  async #stopLeaderLast(
    workers: readonly NodeHandle[],
    memberGroups: readonly (readonly NodeHandle[])[],
    warn: Warn,
  ): Promise<void> {
    const stop = (handle: NodeHandle): Promise<void> => this.lifecycle.stop(handle, warn);
    await Promise.all(workers.map(stop));
    await Promise.all(
      memberGroups.flat().map((handle) => this.lifecycle.stopStoreClients(handle, warn)),
    );
    for (const group of memberGroups) await Promise.all(group.map(stop));
  }

  /** Kills all nodes. This also cuts short a graceful shutdown in progress. */
  async killAll(): Promise<void> {
    await Promise.all(this.nodes.list().map((handle) => handle.kill()));
  }

  /** Injects a fault. See `FaultManager.inject`. Throws ClusterError. */
  async inject(
    request: FaultSpec,
    forMs: number,
    options?: InjectionOptions,
  ): Promise<FaultRecord | OneShotResult> {
    const spec = await widenPowerLoss(request, this.nodes);
    requireRelayedLinks(this.nodes.plan, spec);
    if (spec.kind === 'power-loss' && this.nodes.plan.runtime === 'docker') {
      // Check the mounts first, because the killed container must start once to drop its unsynced writes.
      const targets = getAffectedNodes(spec).map((name) => this.nodes.getHandle(name).plan);
      requireMounts(this.nodes.plan, targets);
    }
    if (spec.kind === 'no-leader') {
      await this.nodes.status({ units: false });
      const { current } = this.nodes.membership;
      requireNoExternalVoters(current);
      // Throws if only one member is left.
      listMemberLinks(withoutRemovedNodes(this.nodes.plan, current));
    }
    if ('node' in spec)
      for (const name of getAffectedNodes(spec))
        if (takesDown(spec, name)) this.lifecycle.countAction(name);
    return this.faults.inject(spec, forMs, options).finally(() => this.nodes.publisher.refresh());
  }

  #killAsLeader(url: string): Promise<string> {
    const status = (options: InspectOptions): Promise<ClusterStatus> => this.nodes.status(options);
    const kill = (node: string): Promise<unknown> => this.inject({ kind: 'kill', node }, 0);
    return killAsLeader({ status, kill }, url);
  }

  /** Heals one fault, the faults of one node, or all faults. Healing all faults also ends the request faults. */
  async heal(target: HealTarget): Promise<void> {
    if (this.faults.list().length > 0) this.nodes.collector.startRecoveryPeriod();
    if (target.id !== undefined) await this.faults.heal(target.id);
    else if (target.node !== undefined) await this.faults.healNode(target.node);
    else await Promise.all([this.faults.healAll(), this.requestFaults.cancelPending()]);
  }
}
