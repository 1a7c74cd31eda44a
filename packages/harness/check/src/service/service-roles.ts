// Finds the primaries of a service: the nodes that its client names, or else the only one that acknowledges writes.
import { isNodeRef, toNodeName } from '../arguments/node-arguments.js';
import { systemClock } from '@corral/kit';
import type { Isolation } from '../engine/target.js';
import { listSentSince, listWriters } from '../engine/traffic.js';
import { eventually, hold } from '../engine/waits.js';
import { callService, reject } from '../workload/service-calls.js';
import { probe } from '../workload/service-workload.js';
import { haveWritesMoved } from './moved-writes.js';
import type { RunningWorkload } from './node-readiness.js';

/** How long the nodes get to agree on a primary. A replaced primary may take seconds to step down. */
const agreementMs = 20_000;
/** How long writes are observed. The maximum applies if a node does not respond. */
const observationMs = { min: 500, max: 4_000 };
const queryIntervalMs = 300;

export class ServiceRoles {
  readonly #workloads: readonly RunningWorkload[];
  readonly #targets: readonly string[];
  readonly #signal: AbortSignal | undefined;
  /** The result of the last search. */
  #primaries: readonly string[] = [];
  #isNamed = false;
  #isFirstSearch = true;

  constructor(
    workloads: readonly RunningWorkload[],
    targets: readonly string[],
    signal: AbortSignal | undefined,
  ) {
    this.#workloads = workloads;
    this.#targets = targets;
    this.#signal = signal;
  }

  /** Waits a while for a primary if the last search found one, and in the first search if the client can name one. */
  async findPrimaries(signal = this.#signal): Promise<readonly string[]> {
    if (this.#targets.length === 1) return this.#targets;
    const canName =
      this.#isFirstSearch &&
      this.#workloads.some((workload) => workload[probe].findPrimary !== undefined);
    this.#isFirstSearch = false;
    const deadline = systemClock.now() + (canName || this.#primaries.length > 0 ? agreementMs : 0);
    for (;;) {
      const views = await this.#query(this.#targets);
      this.#isNamed = views.length > 0;
      const candidates = this.#isNamed
        ? views
        : (await this.observeWriters()).map((node) => [node]);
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
    const { nodes, group = this.#targets, since } = isolation;
    if (!this.#primaries.some((node) => group.includes(node)))
      return haveWritesMoved(this.#workloads, isolation);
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

  /** Returns the targets that acknowledge writes now. It is empty unless every target has a client. */
  async observeWriters(): Promise<readonly string[]> {
    const [workloads, targets] = [this.#workloads, this.#targets];
    const served = workloads.flatMap((workload) => workload[probe].nodes ?? []);
    if (!targets.every((node) => served.includes(node))) return [];
    const since = systemClock.now();
    const haveAllResponded = (): boolean => {
      const writes = listSentSince(workloads, since).filter(
        ({ action, outcome }) => action.kind !== 'get' && outcome.kind !== 'refused',
      );
      return targets.every((node) => writes.some((write) => write.node === node));
    };
    await Promise.all([
      hold(observationMs.min, this.#signal),
      eventually(haveAllResponded, observationMs.max, this.#signal),
    ]);
    return listWriters(workloads, since).filter((node) => targets.includes(node));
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
    const valid: readonly unknown[] = ['', ...this.#targets];
    for (const name of names) {
      if (!valid.includes(name))
        reject(`the primary must be null or one of ${this.#targets.join(', ')}`, name);
    }
    return this.#targets.filter((node) => names.includes(node));
  }
}
