// A cached copy of the registry's machines and units, shared by a daemon's agent and engine. It is
// reread shortly after each change, and also periodically in case the watch hangs on a broken
// connection.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { PeriodicTask } from '@corral/kit';
import { errorFields } from '@corral/kit/internal';
import type { Clock, Logger } from '@corral/kit';
import type { Registry } from './registry.js';
import type { SchedulingState } from '../model/snapshot.js';

export type ClusterViewOptions = {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly registry: Pick<Registry, 'assignments'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The interval between reads when no change is seen. */
  readonly rereadIntervalMs: number;
  readonly enableWatches: boolean;
};

/** Changes within this time are picked up by a single read. */
const batchDelayMs = 50;
/** The delay after a failed read. No watch is open then, so nothing else would trigger the next one. */
const retryIntervalMs = 1_000;
/**
 * The pause after a read, as a multiple of the read's duration. It is limited to one second. Each
 * read fetches all units, so without the pause a stream of small changes would keep every machine
 * busy reading.
 */
const readPauseFactor = 9;

export class ClusterView {
  readonly #options: ClusterViewOptions;
  readonly #listeners = new Set<(cluster: SchedulingState) => void>();
  readonly #readTask: PeriodicTask;
  #watchController = new AbortController();
  #latest: SchedulingState | undefined;
  #readAtMs = -Infinity;

  constructor(options: ClusterViewOptions) {
    this.#options = options;
    this.#readTask = new PeriodicTask({
      clock: options.clock,
      periodMs: options.rereadIntervalMs,
      retryMs: Math.min(retryIntervalMs, options.rereadIntervalMs),
      gatherMs: batchDelayMs,
      rest: readPauseFactor,
      round: () => this.#read(),
      logger: options.logger,
      failure: 'cannot read the registry',
    });
  }

  /** The result of the last read. Undefined until the store has responded once. */
  get latest(): SchedulingState | undefined {
    return this.#latest;
  }

  /** The time at which the last successful read started. `latest` includes every change made before then. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Calls `listener` after each read. Returns a function that unsubscribes. */
  onRead(listener: (cluster: SchedulingState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Schedules a read, for example after an outage. */
  refresh(): void {
    this.#readTask.wake();
  }

  async close(): Promise<void> {
    await this.#readTask.close();
    this.#watchController.abort();
  }

  async #read(): Promise<void> {
    const startMs = this.#options.clock.now();
    const cluster = await this.#options.registry.assignments();
    this.#latest = cluster;
    this.#readAtMs = startMs;
    this.#watch(cluster.index + 1);
    for (const listener of this.#listeners) listener(cluster);
  }

  #watch(fromIndex: number): void {
    const { etcd, prefix, logger, enableWatches } = this.#options;
    this.#watchController.abort();
    if (!enableWatches) return;
    const { signal } = (this.#watchController = new AbortController());
    waitForChange({ etcd, prefix, fromIndex, signal }).then(
      () => {
        if (!signal.aborted) this.#readTask.wake();
      },
      (error: unknown) => {
        logger.warn('cannot watch the registry; polling instead', {
          ...errorFields(error),
        });
      },
    );
  }
}

/** etcd's error code for a watch index that is no longer in its history. */
const eventIndexClearedCode = 401;

/**
 * Resolves on the first change to a unit or machine at or after `fromIndex`, or when `signal`
 * aborts. Changes to a unit's launched marker (job-state) are ignored, because no scheduling
 * decision depends on them.
 */
async function waitForChange(options: {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly fromIndex: number;
  readonly signal: AbortSignal;
}): Promise<void> {
  const { etcd, prefix, fromIndex: waitIndex } = options;
  const done = new AbortController();
  const signal = AbortSignal.any([options.signal, done.signal]);
  const firstChangeIn = async (directory: string): Promise<void> => {
    const key = `${prefix.replace(/\/*$/, '')}/${directory}`;
    try {
      for await (const { node } of etcd.watch(key, { recursive: true, waitIndex, signal })) {
        if (!node.key.endsWith('/job-state')) return;
      }
    } catch (error) {
      if (!isEtcdError(error, eventIndexClearedCode)) throw error;
    }
  };
  try {
    await Promise.race([firstChangeIn('job'), firstChangeIn('machines')]);
  } finally {
    done.abort();
  }
}
