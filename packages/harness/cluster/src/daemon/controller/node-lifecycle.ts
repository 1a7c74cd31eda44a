// Starts, stops and reboots single nodes.
import { ClusterError, errorFields } from '@corral/kit';
import { takesDown } from '@corral/check/faults';
import { explainTimeout, removedNodeError } from '../../model/status/boot-errors.js';
import type { BootContext } from './boot.js';
import type { InspectorRelays } from '../dev/inspector-relays.js';
import { loadValidators } from '../../model/installation/load-validators.js';
import type { FaultManager } from './faults.js';
import { isStartFailure, withRepairRemedy } from './node-damage.js';
import { waitUnlessDiskFails } from './node-disks.js';
import type { DiskFault } from './node-disks.js';
import { withCurrentMembers } from '../../model/planner/current-members.js';
import type {
  NodeAction,
  NodeStartOptions,
  NodeStopResult,
  NodeHandle,
} from '../../model/runtime/runtime.js';
import { reloadNodeConfig } from '../../model/planner/reload.js';
import type { ReloadedNode } from '../../model/planner/reload.js';
import { isCentral, withoutProblems } from '../../model/status/status.js';
import { cleanStop } from '../../model/runtime/runtime.js';
import { stopWithProgress } from '../../model/runtime/stop-node.js';
import type { Warn } from '../../model/runtime/stop-node.js';
import { withBootTimeout } from '../../model/runtime/boot-timeout.js';
import type { NodeSet, NodeSetOptions } from './node-set.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';
import { readBusyCpuMs } from '../../nodes/host/capacity.js';
import { StartPacer } from './start-pacer.js';
import { countFleetNodes } from '../../model/runtime/capacity.js';
import { requireNoHostEtcd } from '../../nodes/host/host-etcd-units.js';

export class NodeLifecycle {
  /** How often each node has been started or stopped deliberately, by node name. */
  readonly actionCounts = new Map<string, number>();
  /** While this is true, nodes that are still queued for a start do not start. */
  isShuttingDown = false;
  readonly #options: NodeSetOptions;
  readonly #nodes: NodeSet;
  readonly #faults: FaultManager;
  readonly #inspectors: InspectorRelays;
  readonly #pacer: StartPacer;
  /**
   * The nodes that a queued healing may still start. `stop` removes a node, so that the healing does not undo
   * the stop.
   */
  readonly #healableNodes = new Set<string>();
  #pendingHealCount = 0;
  #stoppingCount = 0;

  constructor(
    options: NodeSetOptions,
    nodes: NodeSet,
    faults: FaultManager,
    inspectors: InspectorRelays,
  ) {
    this.#options = options;
    this.#nodes = nodes;
    this.#faults = faults;
    this.#inspectors = inspectors;
    const { runtime, clock } = options;
    this.#pacer = new StartPacer({
      clock,
      countCores: async () => (await runtime.readCapacity?.())?.cores ?? 1,
      readBusyCpuMs: () => readBusyCpuMs(clock),
      isLoadingImages: () => nodes.list().some(({ isLoadingImages }) => isLoadingImages === true),
      countServingNodes: () =>
        this.#pendingHealCount === 0
          ? 0
          : countFleetNodes(nodes.list().map(({ plan }) => plan)) - this.#pendingHealCount,
    });
    runtime.paceRestarts?.((node, start) =>
      isCentral(node) ? this.#pacer.runNow(start) : this.#pacer.run(start),
    );
    runtime.watchPowerActions?.((name) => this.countAction(name));
  }

  /**
   * Starts, stops, restarts or reboots a node. This ends a fault that keeps the node down, but not
   * faults on its disk, clock or links. Throws ClusterError, and does so before it acts if the node would
   * not get its edited cloud-config.
   */
  async act(name: string, action: NodeAction, warn?: Warn): Promise<void> {
    if (action === 'restart' || (action === 'start' && (await this.#isDown(name))))
      await this.#reloadConfig(name, true);
    const run = (): Promise<void> => this.runAction(name, action, { warn });
    if (action === 'stop') await run();
    else if (await this.startUnlessRemoved(name, run))
      throw removedNodeError(this.#nodes.getHandle(name));
  }

  /** Like `act`, but does not check whether the node's member was removed. */
  async runAction(
    name: string,
    action: NodeAction,
    {
      warn = () => undefined,
      ...startOptions
    }: NodeStartOptions & { readonly warn?: Warn | undefined },
  ): Promise<void> {
    const handle = this.#nodes.getHandle(name);
    // Stop a damaged node even for `start`. It may be up already, and only a new boot shows whether it has
    // been repaired.
    const needsStop = action !== 'start' || this.#nodes.damage.has(name);
    if (needsStop && action !== 'stop') {
      requireMounts(this.#nodes.plan, [handle.plan]);
      requireNoHostEtcd(this.#nodes.plan, [handle.plan]);
    }
    this.countAction(name);
    if (action === 'reboot') {
      await this.#inspectors.whileDetached(name, () => this.#reboot(handle, warn));
      this.#faults.forgetNode(name);
      return;
    }
    if (needsStop) await this.stop(handle, warn);
    this.#faults.forgetNode(name);
    if (action !== 'stop') await this.start(name, startOptions);
    this.#nodes.collector.startRecoveryPeriod();
  }

  /**
   * Runs `start`, unless the node's member was removed from the member list and would only exit again.
   * Resolves to true if the member was removed. A paused node is always resumed.
   */
  async startUnlessRemoved(name: string, start: () => Promise<void>): Promise<boolean> {
    if (this.#nodes.membership.isRemoved(name)) {
      // Read the member list again, because the user may have added the member back.
      const { nodes } = await this.#nodes.status({ units: false });
      const node = nodes.find((candidate) => candidate.name === name);
      if (node?.removed === true && node.state !== 'paused') return true;
    }
    try {
      await start();
      return false;
    } catch (error) {
      if (await this.#nodes.detectRemoval(name).catch(() => false)) return true;
      throw isStartFailure(error)
        ? withRepairRemedy(error, await this.#nodes.status({ units: false }))
        : error;
    }
  }

  async start(
    name: string,
    { signal, isHealing = false }: NodeStartOptions & { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    this.countAction(name);
    await this.refreshPlan(name, { isHealing });
    await this.#faults.prepareStart(name);
    const booted = this.#nodes.getHandle(name).start({ isHealing });
    await this.#waitForBoot(name, booted, 'start', signal);
  }

  /** Starts or resumes a node whose fault has ended, unless it is taken down again while it waits for its turn. */
  heal(name: string): Promise<void> {
    this.#pendingHealCount += 1;
    return this.#healWithPacing(name).finally(() => (this.#pendingHealCount -= 1));
  }

  async #healWithPacing(name: string): Promise<void> {
    const start = async (): Promise<void> => {
      await this.startUnlessRemoved(name, () => this.start(name, { isHealing: true }));
    };
    const handle = this.#nodes.getHandle(name);
    if (isCentral(handle.plan) || this.#pacer.hasFreeSlot) return this.#pacer.runNow(start);
    this.#healableNodes.add(name);
    // Resume a paused node without queuing it. Resuming is cheap, and a wait would prolong the pause.
    if ((await handle.inspect({ units: false })).state === 'paused') return start();
    return this.#pacer.run(async () => {
      if (this.isShuttingDown)
        throw new ClusterError('E_FAILED', `the cluster was shut down before ${name} started`);
      const hasNewFault = this.#faults.list().some(({ spec }) => takesDown(spec, name));
      if (!hasNewFault && this.#healableNodes.has(name) && this.#nodes.handles.has(name))
        await start();
    });
  }

  async stop(handle: NodeHandle, warn: Warn): Promise<void> {
    this.#healableNodes.delete(handle.plan.name);
    const stop = (): Promise<NodeStopResult> =>
      this.#inspectors.whileDetached(handle.plan.name, () => handle.stop());
    const options = { clock: this.#options.clock, warn, countStopping: () => this.#stoppingCount };
    this.#stoppingCount += 1;
    await stopWithProgress(handle, stop, options).finally(() => (this.#stoppingCount -= 1));
    await this.#nodes.publisher.refresh();
  }

  /** See `NodeHandle.stopStoreClients`. An error is only logged, because `stop` stops the same units. */
  async stopStoreClients(handle: NodeHandle, warn: Warn): Promise<void> {
    const { clock, logger } = this.#options;
    const stop = async (): Promise<NodeStopResult> =>
      (await handle.stopStoreClients?.()) ?? cleanStop;
    await stopWithProgress(handle, stop, { clock, warn }).catch((error: unknown) => {
      logger.warn("cannot stop etcd's clients", { node: handle.plan.name, ...errorFields(error) });
    });
  }

  countAction(name: string): void {
    this.#nodes.collector.startRecoveryPeriod();
    this.actionCounts.set(name, (this.actionCounts.get(name) ?? 0) + 1);
  }

  /**
   * Updates the plan of a node that is down, so that it boots with the cluster's current members
   * and, unless it is being healed, the current contents of its cloud-config. See `reloadNodeConfig`.
   */
  async refreshPlan(
    name: string,
    {
      isHealing = false,
      rejectsInvalid = false,
    }: NodeStartOptions & { readonly rejectsInvalid?: boolean } = {},
  ): Promise<void> {
    if (!(await this.#isDown(name))) return;
    const reloaded = isHealing ? undefined : await this.#reloadConfig(name, rejectsInvalid);
    const { plan, membership, warnings } = this.#nodes;
    const before = this.#nodes.getHandle(name).plan;
    if (reloaded !== undefined) warnings.set(name, reloaded.warnings);
    const node = withCurrentMembers(plan, membership.current, reloaded?.node ?? before);
    if (node !== before) await this.#nodes.replaceNodes([node]);
  }

  async #isDown(name: string): Promise<boolean> {
    const { state } = await this.#nodes.getHandle(name).inspect({ units: false });
    return state === 'stopped' || state === 'killed';
  }

  async #reloadConfig(name: string, rejectsInvalid: boolean): Promise<ReloadedNode> {
    const shared = await loadValidators(this.#nodes.getHandle(name).devDir, ['coreos-cloudinit']);
    const options = { validators: { shared }, rejectsInvalid };
    return reloadNodeConfig(this.#nodes.plan, this.#nodes.getHandle(name).plan, options);
  }

  bootContext(signal: AbortSignal): Omit<BootContext, 'steps' | 'emit'> {
    return {
      ...this.#options,
      plan: this.#nodes.plan,
      pacer: this.#pacer,
      store: this.#nodes.store,
      getHandle: (name) => this.#nodes.getHandle(name),
      start: (name) => this.#recordStart(name, this.#nodes.getHandle(name).start()),
      status: () => this.#nodes.status({ units: false }).then(withoutProblems),
      hasUnstartedMember: this.#nodes.membership.current.others.some(({ name }) => name === ''),
      isRemoved: (name) => this.#nodes.membership.isUnlisted(name),
      detectRemoval: (name) => this.#nodes.detectRemoval(name),
      isShuttingDown: () => this.isShuttingDown,
      signal,
    };
  }

  /**
   * Reboots a node and waits for its boot. The boot timeout does not include the time that the node takes to
   * stop.
   */
  async #reboot(handle: NodeHandle, warn: Warn): Promise<void> {
    const { clock } = this.#options;
    const stopped = Promise.withResolvers<NodeStopResult>();
    const booted = handle.reboot(stopped.resolve);
    // Also resolve `stopped` if the reboot fails early. `#waitForBoot` then throws the error.
    booted.finally(() => stopped.resolve(cleanStop)).catch(() => undefined);
    await stopWithProgress(handle, () => stopped.promise, { clock, warn });
    void this.#nodes.publisher.refresh();
    await this.#waitForBoot(handle.plan.name, booted, 'reboot');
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
          throw await explainTimeout(error, [this.#nodes.getHandle(name)]);
        },
      );
    const findFault = (): DiskFault | undefined => this.#nodes.findDiskFault(name);
    const ready = this.#nodes.watchDisks(signal, wait, name);
    await waitUnlessDiskFails(ready, { handle: this.#nodes.getHandle(name), findFault, clock });
  }

  /** Waits for a node's start. If the start fails, records the cause, so that the status can show it. */
  async #recordStart(name: string, starting: Promise<void>): Promise<void> {
    this.#nodes.damage.forget(name);
    await starting.catch(async (error: unknown) => {
      await this.#nodes.damage.recordFailedStart(this.#nodes.getHandle(name), error);
      throw error;
    });
    await this.#nodes.publisher.refresh();
  }
}
