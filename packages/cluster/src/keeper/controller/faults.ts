// Which faults are in force. Each has an id, can heal by itself after a while, and undoes
// exactly what it did: two faults on one link or node do not heal each other.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { Fault, FaultRecord, FaultSpec, LinkName } from '@corral/trials';
import { blockedLinks, nodesOf, whyNot } from '@corral/trials/faults';
import type { TellHappening } from '../../model/news/news.js';
import type { RuntimeKind } from '../../model/plan/cluster-plan.js';
import { passRule } from '../../model/runtime/runtime.js';
import type { LinkRule, NodeHandle, NodeRuntime } from '../../model/runtime/runtime.js';

/** `at`: the time of its event. */
type InForce = { record: FaultRecord; readonly at: number; timer: Timer | undefined };

export type FaultsOptions = {
  readonly runtime: NodeRuntime;
  /** Throws ClusterError E_UNKNOWN_NODE. */
  readonly handle: (node: string) => NodeHandle;
  /** Starts a node, within the time that a boot may take. */
  readonly start: (node: string) => Promise<void>;
  /** Those between all central nodes. Throws ClusterError E_FAULT_UNAVAILABLE when there are none. */
  readonly linksOfMembers: () => readonly LinkName[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** Is told of each fault, and of its end. */
  readonly tell?: TellHappening | undefined;
};

export class Faults {
  readonly #options: FaultsOptions;
  readonly #inForce = new Map<number, InForce>();
  /** Those that are on their way into force. */
  readonly #beginning = new Set<Fault>();
  #lastId = 0;

  constructor(options: FaultsOptions) {
    this.#options = options;
  }

  list(): readonly FaultRecord[] {
    return [...this.#inForce.values()].map(({ record }) => record);
  }

  isBreaking(node: string): boolean {
    return [...this.#beginning].some((spec) => 'node' in spec && spec.node === node);
  }

  /** The faults in force at a node, as words: kill, pause, stop, no-leader, cut:n1>n2, slow:n1>n2, refuse:n1>n2. */
  wordsOf(node: string): readonly string[] {
    const words = this.list().flatMap(({ spec }): string[] => {
      if ('node' in spec) return spec.node === node ? [spec.kind] : [];
      const links = this.#linksOf(spec).filter(touches(node));
      return links.map(({ from, to }) =>
        spec.kind === 'no-leader' ? spec.kind : `${spec.kind}:${from}>${to}`,
      );
    });
    return [...new Set(words)];
  }

  /**
   * Resolves when the fault is in force, and proven; undefined for one that is over at once. With `forMs`
   * it heals by itself that long after it came into force, but not before it is proven. Throws ClusterError
   * E_FAULT_UNAVAILABLE, E_UNKNOWN_NODE.
   */
  async inject(spec: FaultSpec, forMs: number): Promise<FaultRecord | undefined> {
    const { runtime, clock } = this.#options;
    checkAvailable(spec, runtime.kind);
    for (const node of nodesOf(spec)) this.#options.handle(node);
    // Programs feel the death of a node before all of it has ended.
    const at = clock.wallTime();
    if (spec.kind === 'reset') {
      for (const link of spec.links) await runtime.resetLink(link);
      this.#options.tell?.({ kind: 'fault', fault: null, spec }, at);
      return undefined;
    }
    const isOnLinks = this.#linksOf(spec).length > 0;
    // Only what really happened to a node replaces what was in force there.
    this.#beginning.add(spec);
    try {
      if (!isOnLinks) await this.#begin(spec);
    } finally {
      this.#beginning.delete(spec);
    }
    if ('node' in spec) this.forgetNode(spec.node, at);
    const record = this.#register(spec, at);
    if (!isOnLinks) return this.#healAfter(record, forMs, clock.now());
    try {
      await this.#begin(spec);
      const begun = clock.now();
      await this.#prove(record.id, spec);
      return this.#healAfter(record, forMs, begun);
    } catch (error) {
      await this.heal(record.id);
      throw error;
    }
  }

  /**
   * Undoes one fault; nothing happens when it is not in force any more. What cannot be undone, a node
   * that does not start, stays in force and can be healed again.
   */
  async heal(id: number): Promise<void> {
    const found = this.#inForce.get(id);
    if (found === undefined) return;
    this.#drop(id);
    try {
      await this.#end(found.record.spec);
    } catch (error) {
      const record = { ...found.record, until: null };
      this.#inForce.set(id, { record, at: this.#options.clock.wallTime(), timer: undefined });
      this.#options.tell?.({ kind: 'fault', fault: id, spec: record.spec });
      throw error;
    }
  }

  /** Undoes all faults. */
  async healAll(): Promise<void> {
    await Promise.all([...this.#inForce.keys()].map((id) => this.heal(id)));
  }

  /** Undoes what is in force at a node and on its links. */
  async healNode(node: string): Promise<void> {
    for (const [id, { record }] of [...this.#inForce]) {
      const { spec } = record;
      if ('node' in spec && spec.node === node) await this.heal(id);
      // With one more node that reaches the others there may be a leader.
      if (spec.kind === 'no-leader' && this.#linksOf(spec).some(touches(node))) await this.heal(id);
      if (!('links' in spec)) continue;
      const healed = spec.links.filter(touches(node));
      if (healed.length === 0) continue;
      this.#keepLinks(id, (link) => !touches(node)(link));
      await this.#applyLinks(healed);
    }
  }

  /** A node was started or ended by hand, or removed: what was done to it is over, not undone. */
  forgetNode(node: string, replacedAt?: number): void {
    for (const [id, { record }] of [...this.#inForce]) {
      if ('node' in record.spec && record.spec.node === node) this.#drop(id, replacedAt);
    }
  }

  /** A node is gone for good, and its links with it. */
  forgetLinks(node: string): void {
    for (const id of [...this.#inForce.keys()]) {
      this.#keepLinks(id, (link) => !touches(node)(link));
    }
  }

  /** Ends the timers; nothing is healed. */
  close(): void {
    for (const { timer } of this.#inForce.values()) timer?.cancel();
  }

  #register(spec: Fault, at: number): FaultRecord {
    this.#lastId += 1;
    const since = new Date(this.#options.clock.wallTime()).toISOString();
    const record = { id: this.#lastId, spec, since, until: null };
    this.#inForce.set(record.id, { record, at, timer: undefined });
    this.#options.tell?.({ kind: 'fault', fault: record.id, spec }, at);
    return record;
  }

  /** `begun`: when it came into force, by the clock's `now`. What somebody has healed since stays so. */
  #healAfter(record: FaultRecord, forMs: number, begun: number): FaultRecord {
    const { clock, logger } = this.#options;
    const { id } = record;
    const found = this.#inForce.get(id);
    if (forMs <= 0 || found === undefined) return record;
    const leftMs = Math.max(0, begun + forMs - clock.now());
    found.record = {
      ...found.record,
      until: new Date(clock.wallTime() + leftMs).toISOString(),
    };
    found.timer = clock.setTimer(leftMs, () => {
      this.heal(id).catch((error: unknown) => {
        logger.error('failed to heal a fault automatically', { id, error: errorMessage(error) });
      });
    });
    return found.record;
  }

  async #begin(spec: Fault): Promise<void> {
    const { runtime, handle } = this.#options;
    if ('node' in spec) {
      await handle(spec.node)[spec.kind]();
      return;
    }
    if (spec.kind === 'discovery') return runtime.discovery.stop();
    const links = this.#linksOf(spec);
    await this.#applyLinks(links);
    if (spec.kind !== 'refuse') return;
    for (const link of links) await runtime.resetLink(link);
  }

  async #end(spec: Fault): Promise<void> {
    if ('node' in spec) await this.#options.start(spec.node);
    else if (spec.kind === 'discovery') await this.#options.runtime.discovery.start();
    else await this.#applyLinks(this.#linksOf(spec));
  }

  async #applyLinks(links: readonly LinkName[]): Promise<void> {
    await Promise.all(links.map((link) => this.#options.runtime.setLink(link, this.#ruleOf(link))));
  }

  /** Nothing gets through any more: tried, not believed. */
  async #prove(id: number, spec: Fault): Promise<void> {
    const links = spec.kind === 'no-leader' ? this.#linksOf(spec) : blockedLinks(spec);
    if (links.length === 0) return;
    const { runtime } = this.#options;
    const probes = await Promise.all(links.map((link) => runtime.probeLink(link)));
    const open = links.filter((_, i) => probes[i] === 'passes');
    if (open.length === 0) return;
    const names = open.map(({ from, to }) => `${from}:${to}`).join(' ');
    const why = this.#inForce.has(id)
      ? `the fault had no effect: traffic still passes on ${names}`
      : `the fault was healed before it could be verified: traffic passes on ${names}`;
    throw new ClusterError('E_FAILED', why);
  }

  /** What all faults in force make of a link: delays add up, the lowest rate counts, losses follow each other. */
  #ruleOf(link: LinkName): LinkRule {
    const isHit = ({ from, to }: LinkName): boolean => from === link.from && to === link.to;
    return this.list()
      .filter(({ spec }) => this.#linksOf(spec).some(isHit))
      .reduce((rule, { spec }) => worsened(rule, spec), passRule);
  }

  #linksOf(spec: Fault): readonly LinkName[] {
    if (spec.kind === 'no-leader') return this.#options.linksOfMembers();
    return 'links' in spec ? spec.links : [];
  }

  #keepLinks(id: number, keep: (link: LinkName) => boolean): void {
    const found = this.#inForce.get(id);
    if (found === undefined || !('links' in found.record.spec)) return;
    const links = found.record.spec.links.filter(keep);
    if (links.length === 0) this.#drop(id);
    else found.record = { ...found.record, spec: { ...found.record.spec, links } };
  }

  #drop(id: number, replacedAt?: number): void {
    const found = this.#inForce.get(id);
    if (found === undefined) return;
    found.timer?.cancel();
    this.#inForce.delete(id);
    // The fault that replaces it may have begun before it.
    const at = replacedAt === undefined ? undefined : Math.max(replacedAt, found.at);
    this.#options.tell?.({ kind: 'healed', fault: id, spec: found.record.spec }, at);
  }
}

/** Throws ClusterError E_FAULT_UNAVAILABLE. */
function checkAvailable(spec: FaultSpec, runtime: RuntimeKind): asserts spec is Fault {
  const why = whyNot(spec, runtime);
  if (why === undefined) return;
  const message = `fault ${spec.kind} is not available here: ${why}`;
  throw new ClusterError('E_FAULT_UNAVAILABLE', message, { details: { fault: spec.kind } });
}

/** What one more fault makes of a link. */
function worsened(rule: LinkRule, spec: Fault): LinkRule {
  if ('node' in spec) return rule;
  switch (spec.kind) {
    case 'cut':
    case 'no-leader':
      return { ...rule, cut: true };
    case 'refuse':
      return { ...rule, refuse: true };
    case 'drop':
      // What one lets through the other may still lose.
      return { ...rule, lossRatio: 1 - (1 - rule.lossRatio) * (1 - spec.lossRatio) };
    case 'slow': {
      const rates = [rule.bytesPerSecond, spec.bytesPerSecond].filter((rate) => rate !== undefined);
      return {
        ...rule,
        delayMs: rule.delayMs + spec.delayMs,
        jitterMs: rule.jitterMs + spec.jitterMs,
        bytesPerSecond: rates.length === 0 ? undefined : Math.min(...rates),
      };
    }
    case 'reset':
    case 'discovery':
      return rule;
    default:
      return spec satisfies never;
  }
}

function touches(node: string): (link: LinkName) => boolean {
  return ({ from, to }) => from === node || to === node;
}
