// Tracks the active faults. Each fault has an ID and may heal automatically after a duration.
// Healing undoes only that fault's own effect, so two faults on one link or node do not heal each
// other.
import { ClusterError, errorFields } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { Fault, FaultRecord, FaultSpec, DirectedLink } from '@corral/check';
import {
  blockedLinks,
  clientEndpoint,
  getAffectedNodes,
  getLinkEffect,
  getMachineEffect,
  getParameterValues,
  getUnit,
  linkFaults,
  listClientPeers,
  nodeFaults,
  takesDown,
} from '@corral/check/faults';
import { formatLinkLabel, formatNodeLabel } from '@corral/check/fault-labels';
import type { NodeFault, OneShotResult, UnsyncedData } from '@corral/check/faults';
import type { RecordEvent } from '../../model/events/events.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { decideReach } from '../../model/reach/reach.js';
import type { ReachFacts } from '../../model/reach/reach.js';
import { healthyLinkRule, publishedEndpoint } from '../../model/runtime/runtime.js';
import type { LinkRule, NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';
import { Corruption } from './corruption.js';
import { requireAvailable, requireReach } from './fault-availability.js';
import { listErrors, throwAll, waitForAll, withRollbackErrors } from './fault-errors.js';
import { MachineFaults, listMachineFaults } from './machine-faults.js';
import type { MachineFaultsOptions } from './machine-faults.js';
import { isStartFailure } from './node-damage.js';
import { collectNodeFacts } from './reach-facts.js';
import { UnitPauses, findUnitTarget } from './unit-faults.js';

/** `at` is the wall time at which the fault's injection was recorded in the event log. */
type ActiveFault = {
  record: FaultRecord;
  readonly at: number;
  readonly facts: ReachFacts;
  timer: Timer | undefined;
};

type FaultManagerOptions = {
  readonly runtime: NodeRuntime;
  readonly getPlan: () => ClusterPlan;
  readonly hasRecovered: MachineFaultsOptions['hasRecovered'];
  /** Returns the seed for a power loss or a `corrupt` fault that has none. */
  readonly chooseSeed: () => number;
  /** Returns a node's handle. Throws ClusterError E_UNKNOWN_NODE. */
  readonly getHandle: (node: string) => NodeHandle;
  /** Starts a node, subject to the boot timeout. */
  readonly start: (node: string) => Promise<void>;
  readonly changeAddresses: (nodes: readonly string[]) => Promise<void>;
  /** Returns the links between all central nodes. Throws ClusterError E_FAULT_UNAVAILABLE if there are none. */
  readonly listMemberLinks: () => readonly DirectedLink[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recordEvent?: RecordEvent | undefined;
};

export type InjectionOptions = {
  /** Injects the fault even if it misses what it is aimed at. */
  readonly allowMisses?: boolean | undefined;
};

export class FaultManager {
  readonly #options: FaultManagerOptions;
  readonly #active = new Map<number, ActiveFault>();
  readonly #injecting = new Set<Fault>();
  readonly #machines: MachineFaults;
  readonly #unitPauses: UnitPauses;
  #lastId = 0;

  constructor(options: FaultManagerOptions) {
    this.#options = options;
    this.#machines = new MachineFaults({ ...options, listFaults: () => this.list() });
    this.#unitPauses = new UnitPauses({
      ...options,
      listFaults: () => this.list(),
      removeNode: (id, node) => this.#removeNodes(id, [node]),
    });
  }

  /** Returns the active faults, oldest first. */
  list(): readonly FaultRecord[] {
    return [...this.#active.values()].map(({ record }) => record).sort((a, b) => a.id - b.id);
  }

  isInjecting(node: string): boolean {
    return (
      this.#machines.isRebooting(node) || [...this.#injecting].some((spec) => takesDown(spec, node))
    );
  }

  /** Returns labels such as `kill`, `pause:db.service`, `no-leader` or `cut:n1>n2` for the active faults that affect a node. */
  listLabels(node: string): readonly string[] {
    const labels = this.list().flatMap(({ spec }): string[] => {
      if ('node' in spec) {
        const label = formatNodeLabel(spec.kind, spec.unit);
        return getAffectedNodes(spec).includes(node) ? [label] : [];
      }
      const links = ('links' in spec ? spec.links : this.#affectedLinks(spec)).filter(
        involvesNode(node),
      );
      return links.map((link) =>
        spec.kind === 'no-leader' ? spec.kind : formatLinkLabel(spec.kind, link),
      );
    });
    return [...new Set(labels)];
  }

  /**
   * Validates a fault for all its targets, so that it hits all of them or none. Also returns the facts about
   * the nodes that `decideReach` needs. They are collected before the injection, because the fault may kill
   * programs that the report must list as missed. Throws ClusterError E_FAULT_UNAVAILABLE, E_UNKNOWN_NODE or
   * E_FAILED.
   */
  async check(
    spec: FaultSpec,
    { allowMisses = false }: InjectionOptions = {},
  ): Promise<{ readonly spec: Fault; readonly facts: ReachFacts }> {
    const { runtime, getPlan, clock } = this.#options;
    const plan = { ...getPlan(), runtime: runtime.kind };
    const handles = getAffectedNodes(spec).map((node) => this.#options.getHandle(node));
    const unit = getUnit(spec);
    const units =
      unit === undefined
        ? []
        : await Promise.all(handles.map((handle) => findUnitTarget(handle, spec.kind, unit)));
    if ('node' in spec && nodeFaults[spec.kind].action === 'pause' && handles.length > 1)
      await Promise.all(handles.map((handle) => requireRunning(handle, spec)));
    const isOnClient = 'links' in spec && listClientPeers(spec.links).length > 0;
    const [coverages, nodeFacts, hasClientContainers = false] = await Promise.all([
      requireAvailable(spec, handles, plan),
      Promise.all(handles.map((handle) => collectNodeFacts(spec, handle, plan, clock))),
      isOnClient ? runtime.hasClientContainers?.() : undefined,
    ]);
    const nodes = nodeFacts.map((node, i) => ({ ...node, coverage: coverages[i], unit: units[i] }));
    const facts = { name: plan.name, runtime: plan.runtime, nodes, hasClientContainers };
    if (!allowMisses) requireReach(spec, facts);
    return { spec, facts };
  }

  /**
   * Injects a fault, and resolves when it has taken effect. Links that it blocks are probed to
   * verify that. A one-shot fault gets no ID. If `forMs` is positive, the fault heals
   * that long after it took effect, but not before the verification ends. Throws ClusterError
   * E_FAULT_UNAVAILABLE or E_UNKNOWN_NODE, and E_FAILED if traffic still passes. A fault that
   * fails is rolled back, and stays listed only if the rollback fails too.
   */
  async inject(
    request: FaultSpec,
    forMs: number,
    options?: InjectionOptions,
  ): Promise<FaultRecord | OneShotResult> {
    const { runtime, clock } = this.#options;
    if ('node' in request && request.unit !== undefined) {
      const { unit } = request;
      return this.#unitPauses.enqueue(unit, () => this.#injectIntoUnit(request, unit, forMs));
    }
    const { spec, facts } = await this.check(request, options);
    if (spec.kind === 'corrupt') {
      const seededSpec = { ...spec, seed: spec.seed ?? this.#options.chooseSeed() };
      const corruption = new Corruption(seededSpec, facts, this.#options.getHandle);
      // Look for files here and not in `check`, which may be called before the service has written its files.
      await corruption.requireFiles();
      return this.#takeDown(seededSpec, facts, clock.wallTime(), forMs, corruption);
    }
    // Take the event's timestamp before injecting, because applications notice that a node is dying
    // before all its processes have exited.
    const at = clock.wallTime();
    if ('links' in spec && getLinkEffect(spec) === undefined) {
      await waitForAll(this.#affectedLinks(spec).map((link) => runtime.resetLink(link)));
      this.#options.recordEvent?.({ kind: 'fault', fault: null, spec }, at);
      return { spec, reach: decideReach(spec, facts) };
    }
    if ('node' in spec && getMachineEffect(spec) === undefined)
      return this.#takeDown(spec, facts, at, forMs);
    if (spec.kind === 'discovery') {
      await runtime.discovery.stop();
      return this.#healAfter(this.#register(spec, facts, at), forMs, clock.now());
    }
    // Call this only to throw if there are no links between members, before the fault is registered.
    this.#affectedLinks(spec);
    const record = this.#register(spec, facts, at);
    try {
      await this.#apply(spec);
      const activeSince = clock.now();
      await this.#verify(record.id, spec);
      return this.#healAfter(record, forMs, activeSince);
    } catch (error) {
      throw withRollbackErrors(error, await listErrors([this.heal(record.id)]));
    }
  }

  /**
   * Heals one fault, or does nothing if it is no longer active. If healing fails, the fault stays
   * active and can be healed again, except on a node that fails to boot.
   */
  async heal(id: number): Promise<void> {
    const fault = this.#active.get(id);
    if (fault === undefined) return;
    const { spec } = fault.record;
    if ('node' in spec) return this.#healNodes(fault, spec, getAffectedNodes(spec));
    this.#deactivate(id);
    try {
      if (spec.kind !== 'discovery') await this.#applyLinks(this.#affectedLinks(spec));
      else if (!this.list().some((other) => other.spec.kind === 'discovery'))
        await this.#options.runtime.discovery.start();
    } catch (error) {
      this.#reactivate(fault, spec);
      throw error;
    }
  }

  /** Heals every fault that can be healed, and then throws the errors of the others. */
  healAll(): Promise<void> {
    return waitForAll(this.list().map(({ id }) => this.heal(id)));
  }

  /** Heals the faults on a node and on its links. */
  async healNode(node: string): Promise<void> {
    const healings = [...this.#active.values()].map(async (fault) => {
      const { id, spec } = fault.record;
      if ('node' in spec && getAffectedNodes(spec).includes(node))
        return this.#healNodes(fault, spec, [node]);
      if (!this.#affectedLinks(spec).some(involvesNode(node))) return;
      // Heal a `no-leader` fault completely, because reconnecting even one node may allow an election.
      if (!('links' in spec)) return this.heal(id);
      await this.#healLinks(fault, node).catch((error: unknown) => {
        const remaining = this.#active.get(id)?.record.spec;
        const others = remaining !== undefined && 'links' in remaining ? remaining.links : [];
        const links = [...spec.links.filter(involvesNode(node)), ...others];
        this.#reactivate(fault, { ...spec, links });
        throw error;
      });
    });
    await waitForAll(healings);
  }

  /**
   * Drops the faults that keep a node down without undoing them, because an explicit action or a new
   * fault has superseded them.
   */
  forgetNode(node: string, replacedAt?: number): void {
    for (const { id, spec } of this.list())
      if (takesDown(spec, node)) this.#removeNodes(id, [node], replacedAt);
  }

  /** Ends a node's disk and clock faults before it shuts down for good, so that it can save its state. */
  async releaseMachine(node: string): Promise<void> {
    // Drop the pauses of the node's units without healing them. The node resumes its units itself when it stops.
    this.#unitPauses.forget(node);
    const faults = listMachineFaults(this.list(), node);
    if (faults.length === 0) return;
    for (const { id } of faults) this.#removeNodes(id, [node]);
    await this.#machines.update(node).catch((error: unknown) => {
      this.#options.logger.error('cannot end the disk and clock faults', {
        node,
        ...errorFields(error),
      });
    });
  }

  /** See `MachineFaults.prepareStart`. */
  prepareStart(node: string): Promise<void> {
    return this.#machines.prepareStart(node);
  }

  /** Heals the links of a node that is being removed, because a later node may get its name and address. */
  async releaseLinks(node: string): Promise<void> {
    const healings = [...this.#active.values()].map((fault) => this.#healLinks(fault, node));
    await waitForAll(healings).catch((error: unknown) => {
      this.#options.logger.error('cannot end the link faults', { node, ...errorFields(error) });
    });
  }

  /** Cancels the timers without healing anything. */
  close(): void {
    this.#unitPauses.close();
    for (const { timer } of this.#active.values()) timer?.cancel();
  }

  #register(
    spec: Fault,
    facts: ReachFacts,
    at: number,
    report: Pick<FaultRecord, 'damage'> = {},
  ): FaultRecord {
    this.#lastId += 1;
    const since = new Date(this.#options.clock.wallTime()).toISOString();
    const record = {
      id: this.#lastId,
      spec,
      since,
      until: null,
      reach: decideReach(spec, facts),
      ...report,
    };
    this.#active.set(record.id, { record, at, facts, timer: undefined });
    this.#options.recordEvent?.({ kind: 'fault', fault: record.id, spec, ...report }, at);
    return record;
  }

  /**
   * Schedules a fault to heal `forMs` after the monotonic time `activeSince`, and returns the updated record.
   * Does nothing if `forMs` is 0 or the fault has already been healed.
   */
  #healAfter(record: FaultRecord, forMs: number, activeSince: number): FaultRecord {
    const { clock, logger } = this.#options;
    const { id } = record;
    const fault = this.#active.get(id);
    if (forMs <= 0 || fault === undefined) return record;
    const remainingMs = Math.max(0, activeSince + forMs - clock.now());
    fault.record = {
      ...fault.record,
      until: new Date(clock.wallTime() + remainingMs).toISOString(),
    };
    fault.timer = clock.setTimer(remainingMs, () => {
      this.heal(id).catch((error: unknown) => {
        logger.error('failed to heal a fault automatically', { id, ...errorFields(error) });
      });
    });
    return fault.record;
  }

  /**
   * Injects a fault that kills or pauses whole nodes. If the injection fails, the nodes that it took down are
   * started again. The fault then stays listed only for nodes that do not start, and for nodes on which it
   * replaced an earlier fault.
   */
  async #takeDown(
    request: NodeFault,
    facts: ReachFacts,
    at: number,
    forMs: number,
    corruption?: Corruption,
  ): Promise<FaultRecord> {
    const { getHandle, chooseSeed, clock } = this.#options;
    const { action = 'kill', losesUnsyncedData } = nodeFaults[request.kind];
    const seed = losesUnsyncedData && Number(getParameterValues(request)['seed'] ?? chooseSeed());
    const simulated = facts.nodes
      .filter(({ coverage }) => coverage?.store === 'simulated')
      .map(({ name }) => name);
    // Record the seed only if the data loss is simulated on some node. It has no effect on a real disk.
    const spec =
      seed === undefined ? request : { ...request, seed: simulated.length > 0 ? seed : undefined };
    // The fault is registered only after the nodes are down, so that a failed injection does not replace a
    // node's previous fault. Until then, `#injecting` tracks it.
    this.#injecting.add(spec);
    const nodes = getAffectedNodes(spec);
    const disks = new Map<string, readonly UnsyncedData[]>();
    const actions = runOnNodes(nodes, async (node) =>
      losesUnsyncedData
        ? disks.set(node, await this.#machines.cutPower(node))
        : (corruption?.killAndDamage(node) ?? getHandle(node)[action]()),
    );
    // Queue the data loss before the kills finish, so that no node can start between its kill and the loss of
    // its data.
    const killed = actions.then(({ succeeded }) => succeeded);
    const losses =
      seed === undefined ? undefined : this.#machines.loseUnsyncedData(nodes, seed, killed);
    const { succeeded, errors } = await actions;
    this.#injecting.delete(spec);
    if (succeeded.length === 0) throw errors[0];
    const newlyDown = succeeded.filter((node) =>
      this.list().every((earlier) => !takesDown(earlier.spec, node)),
    );
    for (const node of succeeded) this.forgetNode(node, at);
    if (action !== 'pause') for (const node of succeeded) this.#unitPauses.forget(node);
    let record = this.#register(
      withNodes(spec, succeeded),
      facts,
      at,
      corruption && { damage: corruption.damage },
    );
    try {
      if (spec.kind === 'ip-change') await this.#options.changeAddresses(succeeded);
      if (losses !== undefined) {
        const counts = (await losses).filter(({ node }) => simulated.includes(node));
        const report = {
          losses: counts,
          unsyncedData: nodes.flatMap((node) => disks.get(node) ?? []),
        };
        record = { ...record, ...report };
        const fault = this.#active.get(record.id);
        if (fault !== undefined) fault.record = { ...fault.record, ...report };
      }
      corruption?.throwIfIncomplete();
      if (errors.length > 0) throw errors[0];
    } catch (error) {
      throw withRollbackErrors(error, await listErrors([this.#restart(record.id, newlyDown)]));
    } finally {
      record = this.#healAfter(record, forMs, clock.now());
    }
    return record;
  }

  /** Heals a fault on those of `nodes` that it still affects. */
  async #restart(id: number, nodes: readonly string[]): Promise<void> {
    const fault = this.#active.get(id);
    if (fault === undefined || !('node' in fault.record.spec)) return;
    const { spec } = fault.record;
    const affected = nodes.filter((node) => takesDown(spec, node));
    if (affected.length > 0) await this.#healNodes(fault, spec, affected);
  }

  /**
   * Kills or pauses `unit` on the fault's nodes. A pause that fails on one node is undone on the others. A
   * kill is recorded where it succeeded.
   */
  async #injectIntoUnit(
    spec: NodeFault,
    unit: string,
    forMs: number,
  ): Promise<FaultRecord | OneShotResult> {
    const { clock } = this.#options;
    const pauses = this.#unitPauses;
    const action = spec.kind === 'kill' ? 'kill' : 'pause';
    if (action === 'kill' && forMs > 0)
      throw new ClusterError(
        'E_CONFIG',
        `a kill of ${unit} takes no duration, because its restart policy decides when it is back`,
      );
    const nodes = getAffectedNodes(spec);
    await Promise.all(nodes.map((node) => pauses.dropIfEnded(node, unit)));
    const { facts } = await this.check(spec);
    const at = clock.wallTime();
    const { succeeded, errors } = await runOnNodes(nodes, async (node) =>
      facts.nodes.find(({ name }) => name === node)?.unit?.[action](),
    );
    if (action === 'kill' && succeeded.length > 0) {
      this.#options.recordEvent?.(
        { kind: 'fault', fault: null, spec: withNodes(spec, succeeded) },
        at,
      );
      for (const node of succeeded) pauses.forget(node, unit);
    }
    if (errors.length > 0) {
      const rollback = await runOnNodes(nodes, (node) => pauses.release(node, unit));
      throw withRollbackErrors(errors[0], rollback.errors);
    }
    if (action === 'kill') return { spec, reach: decideReach(spec, facts) };
    const record = this.#register(spec, facts, at);
    for (const node of nodes) pauses.watch(node, unit);
    return this.#healAfter(record, forMs, clock.now());
  }

  #undo(spec: NodeFault, node: string): Promise<void> {
    const { unit } = spec;
    if (unit !== undefined)
      return this.#unitPauses.enqueue(unit, () => this.#unitPauses.release(node, unit));
    return getMachineEffect(spec) === undefined
      ? this.#options.start(node)
      : this.#machines.update(node);
  }

  /** Heals a fault on `nodes`. The nodes start concurrently, because each member waits for a quorum. */
  async #healNodes(fault: ActiveFault, spec: NodeFault, nodes: readonly string[]): Promise<void> {
    const { id } = fault.record;
    this.#removeNodes(id, nodes);
    const { succeeded, failed, errors } = await runOnNodes(nodes, (node) => this.#undo(spec, node));
    // A node that has failed to boot is down because it is damaged. Healing it again would not help.
    const unhealed = failed.filter(
      (node, i) => !(takesDown(spec, node) && isStartFailure(errors[i])),
    );
    if (unhealed.length > 0) {
      const remaining = this.#active.get(id)?.record.spec;
      const remainingNodes = remaining === undefined ? [] : getAffectedNodes(remaining);
      this.#reactivate(fault, withNodes(spec, [...remainingNodes, ...unhealed]));
    }
    // Run the disk recovery after any kind of fault. A member that was paused may have exited because of a
    // disk fault that is already healed.
    const recovery = await runOnNodes(succeeded, (node) => this.#machines.recover(node));
    throwAll([...errors, ...recovery.errors]);
  }

  /** Heals those links of a link fault that involve `node`. */
  async #healLinks(fault: ActiveFault, node: string): Promise<void> {
    const { id, spec } = fault.record;
    if (!('links' in spec)) return;
    const links = spec.links.filter((link) => !involvesNode(node)(link));
    const healed = { ...spec, links: spec.links.filter(involvesNode(node)) };
    if (links.length === 0) this.#deactivate(id);
    else if (healed.links.length > 0) {
      narrowFault(fault, { ...spec, links });
      this.#options.recordEvent?.({ kind: 'healed', fault: id, spec: healed, isPartial: true });
    }
    await this.#applyLinks(this.#affectedLinks(healed));
  }

  /** Lists a fault as active again after its healing has failed, so that the healing can be retried. */
  #reactivate({ record, facts }: ActiveFault, spec: Fault): void {
    const { id } = record;
    const previous = this.#active.get(id);
    const until = previous?.record.until ?? null;
    this.#active.set(id, {
      record: { ...record, spec, until, reach: decideReach(spec, facts) },
      at: this.#options.clock.wallTime(),
      facts,
      timer: previous?.timer,
    });
    this.#options.recordEvent?.({ kind: 'fault', fault: id, spec });
  }

  #removeNodes(id: number, nodes: readonly string[], replacedAt?: number): void {
    const fault = this.#active.get(id);
    if (fault === undefined || !('node' in fault.record.spec)) return;
    const { spec } = fault.record;
    if (spec.kind === 'power-loss') for (const node of nodes) this.#machines.endSilence(node);
    const remaining = getAffectedNodes(spec).filter((node) => !nodes.includes(node));
    if (remaining.length === 0) {
      this.#deactivate(id, replacedAt);
      return;
    }
    narrowFault(fault, withNodes(spec, remaining));
    const event = {
      kind: 'healed',
      fault: id,
      spec: withNodes(spec, nodes),
      isPartial: true,
    } as const;
    this.#options.recordEvent?.(event, replacedAt && Math.max(replacedAt, fault.at));
  }

  async #apply(spec: Fault): Promise<void> {
    if ('node' in spec) {
      await waitForAll(getAffectedNodes(spec).map((node) => this.#machines.update(node, spec)));
      return;
    }
    const links = this.#affectedLinks(spec);
    await this.#applyLinks(links);
    if (!('links' in spec) || linkFaults[spec.kind].resetsConnections !== true) return;
    await waitForAll(links.map((link) => this.#options.runtime.resetLink(link)));
  }

  async #applyLinks(links: readonly DirectedLink[]): Promise<void> {
    await waitForAll(
      links.map(async (link) => this.#options.runtime.setLink(link, this.#combinedRule(link))),
    );
  }

  async #verify(id: number, spec: Fault): Promise<void> {
    const links = spec.kind === 'no-leader' ? this.#affectedLinks(spec) : blockedLinks(spec);
    const { runtime } = this.#options;
    const probes = await Promise.all(links.map((link) => runtime.probeLink(link)));
    const passingLinks = links.filter((_, i) => probes[i] === 'passes');
    if (passingLinks.length === 0) return;
    const names = passingLinks.map(({ from, to }) => `${from}:${to}`).join(' ');
    const message = this.#active.has(id)
      ? `the fault had no effect: traffic still passes on ${names}`
      : `the fault was healed before it could be verified: traffic passes on ${names}`;
    throw new ClusterError('E_FAILED', message);
  }

  #combinedRule(link: DirectedLink): LinkRule {
    const isSameLink = ({ from, to }: DirectedLink): boolean =>
      from === link.from && to === link.to;
    return this.list()
      .filter(({ spec }) => this.#affectedLinks(spec).some(isSameLink))
      .reduce((rule, { spec }) => addFaultToRule(rule, spec), healthyLinkRule);
  }

  #affectedLinks(spec: Fault): readonly DirectedLink[] {
    if (spec.kind === 'no-leader') return this.#options.listMemberLinks();
    if (!('links' in spec)) return [];
    return spec.published === true
      ? [...spec.links, ...spec.links.flatMap(toPublishedLinks)]
      : spec.links;
  }

  #deactivate(id: number, replacedAt?: number): void {
    const fault = this.#active.get(id);
    if (fault === undefined) return;
    fault.timer?.cancel();
    this.#active.delete(id);
    // Clamp the timestamp, so that a fault is never recorded as healed before it was injected. The
    // fault that replaces it may have started first.
    const at = replacedAt === undefined ? undefined : Math.max(replacedAt, fault.at);
    this.#options.recordEvent?.({ kind: 'healed', fault: id, spec: fault.record.spec }, at);
  }
}

/** Reduces a partly healed fault to `spec`. */
function narrowFault(fault: ActiveFault, spec: Fault): void {
  const { record, facts } = fault;
  fault.record = { ...record, spec, reach: decideReach(spec, facts) };
}

async function requireRunning(handle: NodeHandle, { kind, node }: NodeFault): Promise<void> {
  const { state } = await handle.inspect({ units: false });
  if (state === 'running') return;
  const { name } = handle.plan;
  throw new ClusterError('E_FAILED', `cannot ${kind} ${node}: ${name} is ${state}`, {
    remedies: [`leave ${name} out of the list`],
  });
}

function withNodes(spec: NodeFault, nodes: readonly string[]): NodeFault {
  return { ...spec, node: nodes.join(',') };
}

/** Starts `work` on all nodes before it waits for any, and waits for all of them even if some fail. */
async function runOnNodes(
  nodes: readonly string[],
  work: (node: string) => Promise<unknown>,
): Promise<
  Readonly<Record<'succeeded' | 'failed', readonly string[]> & { errors: readonly unknown[] }>
> {
  const results = await Promise.allSettled(nodes.map(async (node) => work(node)));
  return {
    succeeded: nodes.filter((_, i) => results[i]?.status === 'fulfilled'),
    failed: nodes.filter((_, i) => results[i]?.status === 'rejected'),
    errors: results.flatMap((result): unknown[] =>
      result.status === 'rejected' ? [result.reason] : [],
    ),
  };
}

/** Adds the effect of a fault to a link's rule. Delays add up, the lowest rate wins, and packet losses compound. */
function addFaultToRule(rule: LinkRule, spec: Fault): LinkRule {
  const added = { ...healthyLinkRule, ...getLinkEffect(spec) };
  const rates = [rule.bytesPerSecond, added.bytesPerSecond].filter((rate) => rate !== undefined);
  return {
    cut: rule.cut || added.cut,
    refuse: rule.refuse || added.refuse,
    delayMs: rule.delayMs + added.delayMs,
    jitterMs: rule.jitterMs + added.jitterMs,
    bytesPerSecond: rates.length === 0 ? undefined : Math.min(...rates),
    lossRatio: 1 - (1 - rule.lossRatio) * (1 - added.lossRatio),
  };
}

function toPublishedLinks({ from, to }: DirectedLink): readonly DirectedLink[] {
  if (from === clientEndpoint) return [{ from: publishedEndpoint, to }];
  return to === clientEndpoint ? [{ from, to: publishedEndpoint }] : [];
}

function involvesNode(node: string): (link: DirectedLink) => boolean {
  return ({ from, to }) => from === node || to === node;
}
