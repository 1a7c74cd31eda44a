// Detects clients that bypass the service: no write can be acknowledged while all of the user's nodes are down.
// A node counts as down only from the end of a crash's injection to the start of its healing.
import { pluralize, systemClock } from '@corral/kit';
import { listStoppedNodes } from '../engine/schedule.js';
import type { FaultInjector } from '../engine/target.js';
import type { FaultRecord } from '../faults.js';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import { isProgress, listEndedSince, listSentSince, nameRequests } from '../workload/traffic.js';
import type { Clients } from '../workload/traffic.js';

export const bypassSubject = 'the service itself';
const remedy =
  'connect to the "addresses" in each request, and report "ok" only after the service has responded; a temporary cluster has fixed ports only with --keep-ports';

export class BypassDetector implements FaultInjector {
  readonly #injector: FaultInjector;
  #nodes: readonly string[];
  readonly #clients: Clients;
  /** Since when each node is down, and the earliest time at which its fault can heal by itself. */
  readonly #downtimes = new Map<string, { readonly from: number; readonly to: number }>();
  /** The nodes of each healing in progress. */
  readonly #healings = new Set<readonly string[]>();
  readonly #outages: { readonly from: number; readonly to: number }[] = [];
  #bypassingWrites = 0;

  /** `nodes` must include every node on which a program of the user could acknowledge a write. */
  constructor(injector: FaultInjector, nodes: readonly string[], clients: Clients) {
    this.#injector = injector;
    this.#nodes = nodes;
    this.#clients = clients;
  }

  /** Excludes nodes on which no program runs any more. */
  forget(nodes: readonly string[]): void {
    this.#nodes = this.#nodes.filter((node) => !nodes.includes(node));
  }

  /** Returns the writes that bypassed the service. With `expectsOutage`, it is also a gap if none could have shown. */
  listGaps(expectsOutage: boolean): readonly Gap[] {
    if (this.#bypassingWrites > 0) {
      const noun = nameRequests(this.#clients);
      const reason =
        `${pluralize(this.#bypassingWrites, `${noun} was`, `${noun}s were`)} sent and acknowledged while every node with one of ` +
        `your units (${this.#nodes.join(' ')}) was down, so the client reaches something else, or buffers its writes`;
      return [{ kind: 'unproven', subject: bypassSubject, reason, remedy }];
    }
    const hasSeenOutage = this.#outages.some(({ from, to }) =>
      listEndedSince(this.#clients, from).some(({ invokedAt }) => invokedAt < to),
    );
    return hasSeenOutage || !expectsOutage
      ? []
      : [
          toLimit(
            'a client that bypasses the service',
            'no request met an outage of all nodes with your units',
          ),
        ];
  }

  async inject(
    ...[spec, options]: Parameters<FaultInjector['inject']>
  ): Promise<FaultRecord | undefined> {
    const to = systemClock.now() + options.forMs;
    // A healing that overlaps the injection may start its nodes afterward.
    const startingNodes = new Set([...this.#healings].flat());
    const record = await this.#injector.inject(spec, options);
    for (const node of record === undefined ? [] : listCrashedNodes(record)) {
      if (!startingNodes.has(node) && !this.#downtimes.has(node))
        this.#downtimes.set(node, { from: systemClock.now(), to });
    }
    return record;
  }

  heal(faults: readonly FaultRecord[]): Promise<unknown> {
    const nodes = faults.flatMap(listCrashedNodes);
    if (nodes.some((node) => this.#nodes.includes(node))) this.#countWritesInOutage();
    for (const node of nodes) this.#downtimes.delete(node);
    this.#healings.add(nodes);
    return this.#injector.heal(faults).finally(() => this.#healings.delete(nodes));
  }

  #countWritesInOutage(): void {
    const downtimes = this.#nodes.flatMap((node) => this.#downtimes.get(node) ?? []);
    if (downtimes.length < this.#nodes.length) return;
    const from = Math.max(...downtimes.map((downtime) => downtime.from));
    const to = Math.min(systemClock.now(), ...downtimes.map((downtime) => downtime.to));
    this.#outages.push({ from, to });
    this.#bypassingWrites += listSentSince(this.#clients, from)
      .filter(isProgress)
      .filter(({ invokedAt, returnedAt = Infinity }) => invokedAt > from && returnedAt < to).length;
  }
}

/** The kill of a unit does not count, because its restart policy may start it again at any time. */
function listCrashedNodes({ spec }: FaultRecord): readonly string[] {
  return 'unit' in spec ? [] : listStoppedNodes(spec);
}
