// Decides whether each node of a service is ready, as far as its clients can show that. What is normal for a
// node is learned before the first fault: a replica may reject every write, or even let it time out.
import { systemClock } from '@corral/kit';
import type { Operation } from '@corral/history-checker';
import { callService } from '../workload/service-calls.js';
import { probe } from '../workload/service-workload.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import {
  hasSucceeded,
  isAcknowledgedWrite,
  isProgress,
  listSentSince,
  nameRequests,
} from '../workload/traffic.js';
import { hold } from '../workload/waits.js';
import { waitForNode } from './overtime.js';

/** How long the nodes get to respond before the first fault. */
const firstResponseMs = 10_000;
/** An error that takes longer than this share of the request's timeout is probably the client's own timeout. */
const promptShare = 0.5;
/** So is an error that takes much longer than those before the first fault. */
const slowError = { factor: 4, msMin: 400 };
const copyIntervalMs = 300;

export class NodeReadiness {
  /** The nodes that did not respond even before the first fault. */
  unresponsive: readonly string[] = [];
  /** Set if every node acknowledged writes before the first fault, so that every node must do so again. */
  needsWrites = false;
  readonly #workloads: readonly RunningWorkload[];
  #promptMsMax = Infinity;

  readonly #copyTimeoutMs: number;

  constructor(workloads: readonly RunningWorkload[], recoveryMs: number) {
    // Leave time for further attempts, because a read may hang on a dead connection.
    this.#copyTimeoutMs = recoveryMs / 4;
    this.#workloads = workloads;
  }

  async waitForFirstResponses(
    nodes: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const since = systemClock.now();
    await Promise.all(
      nodes.map((node) =>
        waitForNode(
          this.#workloads,
          node,
          () => this.#responds(node, since),
          firstResponseMs,
          signal,
        ),
      ),
    );
    this.unresponsive = nodes.filter((node) => !this.#responds(node, since));
    this.#promptMsMax = listSentSince(this.#workloads, since).reduce(
      (max, request) =>
        hasSucceeded(request) ? max : Math.max(max, slowError.factor * getDuration(request)),
      slowError.msMin,
    );
  }

  /** Returns why the node has not been seen to be ready after `since`, or undefined if it has. */
  async findProblem(
    node: string,
    since: number,
    readsCopy: boolean,
    signal: AbortSignal | undefined,
  ): Promise<string | undefined> {
    const requests = listSentSince(this.#workloads, since).filter(
      (request) => request.node === node,
    );
    if (this.needsWrites)
      return requests.some(isProgress) ? undefined : `its ${nameRequests(this.#workloads)}s fail`;
    if (requests.some(hasSucceeded)) return undefined;
    const copy = readsCopy ? await this.readCopy(node, signal) : undefined;
    if (typeof copy === 'string') return `its copy cannot be read (${copy})`;
    if (copy !== undefined) {
      if (this.#isCurrent(node, copy, since)) return undefined;
      await hold(copyIntervalMs, signal);
      return 'its copy does not receive new writes';
    }
    // Roles change, so a node may do what any node did at the start.
    return this.unresponsive.length > 0 || this.#responds(node, since)
      ? undefined
      : 'its requests time out';
  }

  /** The workload that can read the node's own copy, if there is one. */
  findCopyReader(node: string): RunningWorkload | undefined {
    return this.#workloads.find(
      ({ [probe]: { readCopy, nodes } }) => readCopy && nodes?.includes(node),
    );
  }

  /** Returns the IDs in the node's copy, the error of that read, or undefined if the client has no such read. */
  async readCopy(
    node: string,
    signal: AbortSignal | undefined,
  ): Promise<readonly string[] | string | undefined> {
    const { readCopy, timeoutMs = 0 } = this.findCopyReader(node)?.[probe] ?? {};
    if (readCopy === undefined) return undefined;
    const result = await callService(
      readCopy,
      Math.max(timeoutMs, this.#copyTimeoutMs),
      signal,
      node,
    );
    if (result.kind === 'ok') return result.value;
    await hold(copyIntervalMs, signal);
    return result.failure;
  }

  /** Whether the copy has the last write before `since`, or a later one in case that write was lost. */
  #isCurrent(node: string, copy: readonly string[], since: number): boolean {
    const operations = this.findCopyReader(node)?.history.operations ?? [];
    const index = operations.findLastIndex(
      (request) => isAcknowledgedWrite(request) && request.invokedAt <= since,
    );
    const recentIds = new Set(operations.slice(index).map(({ key }) => key));
    return index < 0 || copy.some((id) => recentIds.has(id));
  }

  /** A node without a client counts as responding, because nothing can show otherwise. */
  #responds(node: string, since: number): boolean {
    const workloads = this.#workloads.filter((workload) => workload[probe].nodes?.includes(node));
    return (
      workloads.length === 0 ||
      workloads.some((workload) => {
        const promptMs = Math.min(this.#promptMsMax, promptShare * workload[probe].timeoutMs);
        return listSentSince([workload], since).some(
          (request) =>
            request.node === node && (hasSucceeded(request) || getDuration(request) < promptMs),
        );
      })
    );
  }
}

function getDuration({ invokedAt, returnedAt = Infinity }: Operation): number {
  return returnedAt - invokedAt;
}
