// Reads a set in the background, to measure for how long a fault keeps reads from working or from being current.
// These reads decide no verdict.
import { systemClock } from '@corral/kit';
import { callService } from '../workload/service-calls.js';
import { probe } from '../workload/service-workload.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import { hasSucceeded, isAcknowledgedWrite, listSentSince } from '../workload/traffic.js';
import { hold } from '../workload/waits.js';

export type ReadSample = {
  readonly invokedAt: number;
  readonly returnedAt: number;
  /** The read returned all writes that were acknowledged before this time. Undefined if it failed. */
  readonly currentAsOf: number | undefined;
};

const intervalMs = 200;
/** The pause after a read is this many times as long as the read, so that a large set does not occupy the service. */
const idleFactor = 4;
/** A write that is unreadable for this long is waiting in a queue. */
const queuedMs = 2_000;

export class ReadSampler implements AsyncDisposable {
  /** Starts with the first read that succeeded. It stays empty without a repeatable read of a set. */
  readonly samples: ReadSample[] = [];
  readonly #workloads: readonly RunningWorkload[];
  readonly #stopped = new AbortController();
  readonly #running: Promise<unknown>;

  constructor(workloads: readonly RunningWorkload[]) {
    this.#workloads = workloads;
    const workload = workloads.find((candidate) => candidate[probe].readSet !== undefined);
    // The next verification reports a client that breaks the protocol.
    this.#running = Promise.resolve(workload && this.#run(workload)).catch(() => undefined);
  }

  /** Whether all writes since `time` were acknowledged, although they may not have been processed yet. */
  hasQueuedWrites(time: number): boolean {
    const areAcknowledged = listSentSince(this.#workloads, time).every(
      (request) =>
        hasSucceeded(request) && (request.returnedAt ?? Infinity) - request.invokedAt < queuedMs,
    );
    const isReadBehind = this.samples.some(
      ({ invokedAt, returnedAt, currentAsOf = -Infinity }) =>
        invokedAt >= time && returnedAt - currentAsOf >= queuedMs,
    );
    // Without samples, any write that succeeds while a service is paused may be in a queue.
    return areAcknowledged && (isReadBehind || this.samples.length === 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    await this.#running;
  }

  async #run(workload: RunningWorkload): Promise<void> {
    const { readSet, timeoutMs, nodes = [undefined] } = workload[probe];
    const { signal } = this.#stopped;
    // Stay with a node until it fails, because a replica may reject every read.
    for (let failures = 0, readMs = 0; readSet !== undefined;) {
      const invokedAt = systemClock.now();
      const limitMs = Math.max(timeoutMs, idleFactor * readMs);
      const result = await callService(readSet, limitMs, signal, nodes[failures % nodes.length]);
      if (signal.aborted) return;
      const period = { invokedAt, returnedAt: systemClock.now() };
      if (result.kind === 'ok') {
        const ids = new Set(result.value);
        const { returnedAt = Infinity } =
          workload.history.operations.find(
            (write) => isAcknowledgedWrite(write) && !ids.has(write.key),
          ) ?? {};
        this.samples.push({ ...period, currentAsOf: Math.min(invokedAt, returnedAt) });
        // A read that a fault has held up says nothing about the cost of reading.
        readMs = Math.min(period.returnedAt - invokedAt, 2 * readMs + 10);
      } else {
        failures += 1;
        if (this.samples.length > 0) this.samples.push({ ...period, currentAsOf: undefined });
      }
      await hold(Math.max(intervalMs, idleFactor * readMs), signal);
    }
  }
}
