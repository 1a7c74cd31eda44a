// Finds the primaries of a service: the nodes that its client names, or else the only one that acknowledges writes.
import { isNodeRef, toNodeName } from '../arguments/node-arguments.js';
import { systemClock } from '@corral/kit';
import type { Effect } from '../engine/schedule.js';
import type { Isolation } from '../engine/target.js';
import { callService, reject } from '../workload/service-calls.js';
import { probe } from '../workload/service-workload.js';
import { haveWritesMoved } from './moved-writes.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import {
  hasSucceeded,
  isProgress,
  isWork,
  listEndedSince,
  listSentSince,
  listWriters,
  nameRequests,
} from '../workload/traffic.js';
import { eventually, hold } from '../workload/waits.js';
import { listNodes } from './project.js';
import type { ServiceLayout } from './project.js';

/** How long the nodes get to agree on a primary. A replaced primary may take seconds to step down. */
const agreementMs = 20_000;
/** How long writes are observed, unless every node acknowledges one. The maximum applies if a node does not respond. */
const observationMs = { min: 500, max: 4_000 };
const queryIntervalMs = 300;
/** How long the writes must stay unchanged before a wait for a takeover, or for writes without a replica, ends. */
const futileMs = { quiet: 10_000, stall: 15_000, repeatedStall: 3_000 };

export class ServiceRoles {
  readonly #workloads: readonly RunningWorkload[];
  readonly #clientNodes: readonly string[];
  /** The nodes that the client may name as a primary. */
  readonly #candidates: readonly string[];
  readonly #signal: AbortSignal | undefined;
  /** The result of the last search. */
  #primaries: readonly string[] = [];
  /** The nodes without which the writes have stalled. */
  readonly #neededNodes = new Set<string>();
  #isNamed = false;
  #isFirstSearch = true;

  constructor(
    workloads: readonly RunningWorkload[],
    { clientNodes, targets, services }: ServiceLayout,
    signal: AbortSignal | undefined,
  ) {
    this.#workloads = workloads;
    this.#clientNodes = clientNodes;
    this.#candidates = [...new Set([...targets, ...listNodes(services)])];
    this.#signal = signal;
  }

  /** Whether the last search found a primary. */
  get hasPrimary(): boolean {
    return this.#primaries.length > 0;
  }

  /** Waits a while for a primary if the last search found one, and in the first search if the client can name one. */
  async findPrimaries(signal = this.#signal): Promise<readonly string[]> {
    const canName = this.#workloads.some((workload) => workload[probe].findPrimary !== undefined);
    if ((canName ? this.#candidates : this.#clientNodes).length === 1) return [];
    const isExpected = (canName && this.#isFirstSearch) || this.#primaries.length > 0;
    this.#isFirstSearch = false;
    const deadline = systemClock.now() + (isExpected ? agreementMs : 0);
    for (;;) {
      const views = await this.#query(this.#clientNodes);
      this.#isNamed = views.length > 0;
      // The only node that the clients use may be a gateway.
      const isInferred = !this.#isNamed && this.#clientNodes.length > 1;
      const candidates = isInferred ? (await this.observeWriters()).map((node) => [node]) : views;
      this.#primaries = candidates.length === 1 ? candidates.flat() : [];
      const isOver = systemClock.now() >= deadline || signal?.aborted === true;
      if (this.#primaries.length > 0 || isOver) return this.#primaries;
      await hold(queryIntervalMs, this.#signal);
    }
  }

  /**
   * Whether another node has taken over. A known primary must be among the isolated nodes. That the old primary
   * acknowledges writes proves nothing, and neither does a write via a node that could always forward it.
   */
  async isReplaced(isolation: Isolation): Promise<boolean> {
    const { nodes, group, since } = isolation;
    if (!this.#hasPrimaryIn(group)) {
      // A node that only other services use is out of reach once it is cut from them.
      const areDown = isolation.areDown || !nodes.some((node) => this.#clientNodes.includes(node));
      return haveWritesMoved(this.#workloads, { ...isolation, areDown });
    }
    const isHit = (node: string): boolean => nodes.includes(node);
    if (!this.#primaries.some(isHit)) return false;
    const writers = listWriters(this.#workloads, since).filter((node) => !isHit(node));
    if (writers.length === 0 || !this.#isNamed) return writers.length > 0;
    await hold(queryIntervalMs, this.#signal);
    const views = (await this.#query(writers)).filter((view) => !view.some(isHit));
    if (views.flat().some((node) => !this.#primaries.includes(node))) return true;
    // A list that has only become shorter may lack a shard that has no primary yet.
    return views.length > 0 && haveWritesMoved(this.#workloads, isolation);
  }

  /** Returns a reason if the writes have not changed for so long that the effect is unlikely to show. */
  explainFutileWait(effect: Effect, { nodes, group = [], since }: Isolation): string | undefined {
    const now = systemClock.now();
    const noun = nameRequests(this.#workloads);
    const isStalled = (ms: number): boolean =>
      now - since >= ms && !listEndedSince(this.#workloads, now - ms).some(isProgress);
    const describeStall = (ms: number): string =>
      `no ${noun} succeeded without ${nodes.join(' ')} for ${ms / 1_000} s`;
    if (effect === 'behind') {
      const limitMs = nodes.some((node) => this.#neededNodes.has(node))
        ? futileMs.repeatedStall
        : futileMs.stall;
      if (!isStalled(limitMs)) return undefined;
      for (const node of nodes) this.#neededNodes.add(node);
      return describeStall(limitMs);
    }
    if (this.#hasPrimaryIn(group)) return undefined;
    // Two replicas cannot both be the primary, so a group that stalls without either needs all its nodes.
    if (
      group.some((node) => !nodes.includes(node) && this.#neededNodes.has(node)) &&
      isStalled(futileMs.stall)
    )
      return describeStall(futileMs.stall);
    const requests = listEndedSince(this.#workloads, now - futileMs.quiet);
    const advice = noun === 'probe' ? '' : ': declare "primary" or "no-primary" in the client';
    return now - since >= futileMs.quiet && requests.length > 0 && requests.every(hasSucceeded)
      ? `no request failed for ${futileMs.quiet / 1_000} s, so no takeover could be seen${advice}`
      : undefined;
  }

  /** Returns the nodes that acknowledge writes now. It is empty unless each of the clients' nodes has a client. */
  async observeWriters(): Promise<readonly string[]> {
    const [workloads, targets] = [this.#workloads, this.#clientNodes];
    const served = workloads.flatMap((workload) => workload[probe].nodes ?? []);
    if (!targets.every((node) => served.includes(node))) return [];
    const since = systemClock.now();
    const haveAllResponded = (): boolean => {
      const writes = listSentSince(workloads, since).filter(
        (request) => isWork(request) && request.outcome.kind !== 'refused',
      );
      return targets.every((node) => writes.some((write) => write.node === node));
    };
    const listWritingTargets = (): readonly string[] =>
      listWriters(workloads, since).filter((node) => targets.includes(node));
    const areAllWriting = (): boolean => listWritingTargets().length === targets.length;
    await Promise.all([
      eventually(areAllWriting, observationMs.min, this.#signal),
      eventually(haveAllResponded, observationMs.max, this.#signal),
    ]);
    return listWritingTargets();
  }

  #hasPrimaryIn(group = this.#clientNodes): boolean {
    return this.#primaries.some((node) => group.includes(node));
  }

  /** Returns the distinct lists of primaries that the client names when it uses `nodes`. */
  async #query(nodes: readonly string[]): Promise<readonly (readonly string[])[]> {
    const calls = this.#workloads.flatMap(
      ({ [probe]: { findPrimary, timeoutMs, nodes: served = [] } }) =>
        served.flatMap((node) =>
          findPrimary && nodes.includes(node)
            ? callService(findPrimary, timeoutMs, this.#signal, node)
            : [],
        ),
    );
    const views = (await Promise.all(calls))
      .map((result) => (result.kind === 'ok' ? this.#parseView(result.value) : []))
      .filter((view) => view.length > 0);
    return [...new Map(views.map((view) => [view.join(), view])).values()];
  }

  #parseView(response: unknown): readonly string[] {
    const names = [response]
      .flat()
      .map((primary) => (isNodeRef(primary) ? toNodeName(primary) : (primary ?? '')));
    const valid: readonly unknown[] = ['', ...this.#candidates];
    for (const name of names) {
      if (!valid.includes(name))
        reject(`the primary must be null or one of ${this.#candidates.join(', ')}`, name);
    }
    return this.#candidates.filter((node) => names.includes(node));
  }
}
