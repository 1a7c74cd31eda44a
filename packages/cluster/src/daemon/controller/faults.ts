// Tracks the active faults. Each fault has an ID and may heal automatically after a duration.
// Healing undoes only that fault's own effect, so two faults on one link or node do not heal each
// other.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { Fault, FaultRecord, FaultSpec, DirectedLink } from '@corral/trials';
import {
  blockedLinks,
  getAffectedNodes,
  getLinkEffect,
  getUnsupportedReason,
  linkFaults,
  nodeFaults,
  takesDown,
} from '@corral/trials/faults';
import type { RecordEvent } from '../../model/events/events.js';
import type { RuntimeKind } from '../../model/plan/cluster-plan.js';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkRule, NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';

/** `at` is the wall time at which the fault's injection was recorded in the event log. */
type ActiveFault = { record: FaultRecord; readonly at: number; timer: Timer | undefined };

export type FaultManagerOptions = {
  readonly runtime: NodeRuntime;
  /** Throws ClusterError E_UNKNOWN_NODE. */
  readonly getHandle: (node: string) => NodeHandle;
  /** Starts a node, subject to the boot timeout. */
  readonly start: (node: string) => Promise<void>;
  /** Returns the links between all central nodes. Throws ClusterError E_FAULT_UNAVAILABLE if there are none. */
  readonly listMemberLinks: () => readonly DirectedLink[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recordEvent?: RecordEvent | undefined;
};

export class FaultManager {
  readonly #options: FaultManagerOptions;
  readonly #active = new Map<number, ActiveFault>();
  readonly #injecting = new Set<Fault>();
  #lastId = 0;

  constructor(options: FaultManagerOptions) {
    this.#options = options;
  }

  list(): readonly FaultRecord[] {
    return [...this.#active.values()].map(({ record }) => record);
  }

  isInjecting(node: string): boolean {
    return [...this.#injecting].some((spec) => takesDown(spec, node));
  }

  /** Returns labels such as `kill`, `no-leader` or `cut:n1>n2` for the active faults that affect a node. */
  listLabels(node: string): readonly string[] {
    const labels = this.list().flatMap(({ spec }): string[] => {
      if ('node' in spec) return spec.node === node ? [spec.kind] : [];
      const links = this.#affectedLinks(spec).filter(involvesNode(node));
      return links.map(({ from, to }) =>
        spec.kind === 'no-leader' ? spec.kind : `${spec.kind}:${from}>${to}`,
      );
    });
    return [...new Set(labels)];
  }

  /**
   * Injects a fault, and resolves when it has taken effect. Links that it blocks are probed to
   * verify that. Returns undefined for a one-shot fault. If `forMs` is positive, the fault heals
   * that long after it took effect, but not before the verification ends. Throws ClusterError
   * E_FAULT_UNAVAILABLE or E_UNKNOWN_NODE, and E_FAILED if traffic still passes.
   */
  async inject(spec: FaultSpec, forMs: number): Promise<FaultRecord | undefined> {
    const { runtime, clock } = this.#options;
    checkFaultSupported(spec, runtime.kind);
    for (const node of getAffectedNodes(spec)) this.#options.getHandle(node);
    // Take the event's timestamp before injecting, because applications notice that a node is dying
    // before all its processes have exited.
    const at = clock.wallTime();
    if ('links' in spec && getLinkEffect(spec) === undefined) {
      for (const link of spec.links) await runtime.resetLink(link);
      this.#options.recordEvent?.({ kind: 'fault', fault: null, spec }, at);
      return undefined;
    }
    const isLinkFault = this.#affectedLinks(spec).length > 0;
    // Apply a node fault before registering it, so that it only replaces the node's previous fault
    // if it succeeds.
    this.#injecting.add(spec);
    try {
      if (!isLinkFault) await this.#apply(spec);
    } finally {
      this.#injecting.delete(spec);
    }
    if ('node' in spec) this.forgetNode(spec.node, at);
    const record = this.#register(spec, at);
    if (!isLinkFault) return this.#healAfter(record, forMs, clock.now());
    try {
      await this.#apply(spec);
      const activeSince = clock.now();
      await this.#verify(record.id, spec);
      return this.#healAfter(record, forMs, activeSince);
    } catch (error) {
      await this.heal(record.id);
      throw error;
    }
  }

  /**
   * Heals one fault, or does nothing if it is no longer active. If healing fails, for example
   * because a node does not start, the fault stays active and can be healed again.
   */
  async heal(id: number): Promise<void> {
    const fault = this.#active.get(id);
    if (fault === undefined) return;
    this.#deactivate(id);
    try {
      await this.#revert(fault.record.spec);
    } catch (error) {
      const record = { ...fault.record, until: null };
      this.#active.set(id, { record, at: this.#options.clock.wallTime(), timer: undefined });
      this.#options.recordEvent?.({ kind: 'fault', fault: id, spec: record.spec });
      throw error;
    }
  }

  async healAll(): Promise<void> {
    await Promise.all([...this.#active.keys()].map((id) => this.heal(id)));
  }

  /** Heals the faults on a node and on its links. */
  async healNode(node: string): Promise<void> {
    for (const [id, { record }] of [...this.#active]) {
      const { spec } = record;
      if ('node' in spec && spec.node === node) await this.heal(id);
      // A `no-leader` fault cannot be healed partially, because reconnecting even one node may
      // allow an election.
      if (spec.kind === 'no-leader' && this.#affectedLinks(spec).some(involvesNode(node)))
        await this.heal(id);
      if (!('links' in spec)) continue;
      const healedLinks = spec.links.filter(involvesNode(node));
      if (healedLinks.length === 0) continue;
      this.#filterLinks(id, (link) => !involvesNode(node)(link));
      await this.#applyLinks(healedLinks);
    }
  }

  /** Drops a node's faults without undoing them, because an explicit action or a new fault has superseded them. */
  forgetNode(node: string, replacedAt?: number): void {
    for (const [id, { record }] of [...this.#active]) {
      if (takesDown(record.spec, node)) this.#deactivate(id, replacedAt);
    }
  }

  /** Drops the links of a removed node from all faults. */
  forgetLinks(node: string): void {
    for (const id of [...this.#active.keys()]) {
      this.#filterLinks(id, (link) => !involvesNode(node)(link));
    }
  }

  /** Cancels the timers without healing anything. */
  close(): void {
    for (const { timer } of this.#active.values()) timer?.cancel();
  }

  #register(spec: Fault, at: number): FaultRecord {
    this.#lastId += 1;
    const since = new Date(this.#options.clock.wallTime()).toISOString();
    const record = { id: this.#lastId, spec, since, until: null };
    this.#active.set(record.id, { record, at, timer: undefined });
    this.#options.recordEvent?.({ kind: 'fault', fault: record.id, spec }, at);
    return record;
  }

  /** `activeSince` is a monotonic time. Does nothing if the fault has already been healed. */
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
        logger.error('failed to heal a fault automatically', { id, error: errorMessage(error) });
      });
    });
    return fault.record;
  }

  async #apply(spec: Fault): Promise<void> {
    const { runtime, getHandle } = this.#options;
    if ('node' in spec) {
      const { action } = nodeFaults[spec.kind];
      if (action !== undefined) await getHandle(spec.node)[action]();
      return;
    }
    if (spec.kind === 'discovery') return runtime.discovery.stop();
    const links = this.#affectedLinks(spec);
    await this.#applyLinks(links);
    if (!('links' in spec) || linkFaults[spec.kind].resetsConnections !== true) return;
    for (const link of links) await runtime.resetLink(link);
  }

  async #revert(spec: Fault): Promise<void> {
    if ('node' in spec) await this.#options.start(spec.node);
    else if (spec.kind === 'discovery') await this.#options.runtime.discovery.start();
    else await this.#applyLinks(this.#affectedLinks(spec));
  }

  async #applyLinks(links: readonly DirectedLink[]): Promise<void> {
    await Promise.all(
      links.map((link) => this.#options.runtime.setLink(link, this.#combinedRule(link))),
    );
  }

  async #verify(id: number, spec: Fault): Promise<void> {
    const links = spec.kind === 'no-leader' ? this.#affectedLinks(spec) : blockedLinks(spec);
    if (links.length === 0) return;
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
    return 'links' in spec ? spec.links : [];
  }

  #filterLinks(id: number, keep: (link: DirectedLink) => boolean): void {
    const fault = this.#active.get(id);
    if (fault === undefined || !('links' in fault.record.spec)) return;
    const links = fault.record.spec.links.filter(keep);
    if (links.length === 0) this.#deactivate(id);
    else fault.record = { ...fault.record, spec: { ...fault.record.spec, links } };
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

/** Throws ClusterError E_FAULT_UNAVAILABLE. */
function checkFaultSupported(spec: FaultSpec, runtime: RuntimeKind): asserts spec is Fault {
  const reason = getUnsupportedReason(spec, runtime);
  if (reason === undefined) return;
  const message = `fault ${spec.kind} is not available here: ${reason}`;
  throw new ClusterError('E_FAULT_UNAVAILABLE', message, { details: { fault: spec.kind } });
}

/** Delays add up, the lowest rate wins, and packet losses compound. */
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

function involvesNode(node: string): (link: DirectedLink) => boolean {
  return ({ from, to }) => from === node || to === node;
}
