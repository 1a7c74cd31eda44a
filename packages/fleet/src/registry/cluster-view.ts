// Keeps a current copy of the store's assignments for all components of a daemon. Rereads them
// shortly after each change, and periodically in case a watch hangs on a broken connection.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { Rounds, errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Registry } from './registry.js';
import type { Assignments } from '../model/snapshot.js';

export type ClusterViewOptions = {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly registry: Pick<Registry, 'assignments'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The interval between reads when no change is seen. */
  readonly rereadMs: number;
  readonly isWatching: boolean;
};

/** Changes within this time are picked up by a single read. */
const gatherMs = 50;
/**
 * Pause for this multiple of a read's duration, up to a second. Each read fetches all units, so a
 * thousand units that arrive one by one would otherwise keep the machines busy reading.
 */
const rest = 9;

export class ClusterView {
  readonly #options: ClusterViewOptions;
  readonly #listeners = new Set<(cluster: Assignments) => void>();
  readonly #rounds: Rounds;
  #watching = new AbortController();
  #latest: Assignments | undefined;
  #readAtMs = -Infinity;

  constructor(options: ClusterViewOptions) {
    this.#options = options;
    this.#rounds = new Rounds({
      clock: options.clock,
      periodMs: options.rereadMs,
      gatherMs,
      rest,
      round: () => this.#read(),
      logger: options.logger,
      failure: 'cannot read the registry',
    });
  }

  /** Undefined until the store has responded once. */
  get latest(): Assignments | undefined {
    return this.#latest;
  }

  /** When the read of `latest` started. It includes every change before that time. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Calls `listener` after each read. Returns a function that unsubscribes. */
  onRead(listener: (cluster: Assignments) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Schedules a read, for example after an outage. */
  refresh(): void {
    this.#rounds.wake();
  }

  async close(): Promise<void> {
    await this.#rounds.close();
    this.#watching.abort();
  }

  async #read(): Promise<void> {
    const beginMs = this.#options.clock.now();
    const cluster = await this.#options.registry.assignments();
    this.#latest = cluster;
    this.#readAtMs = beginMs;
    this.#watch(cluster.index + 1);
    for (const listener of this.#listeners) listener(cluster);
  }

  #watch(fromIndex: number): void {
    const { etcd, prefix, logger, isWatching } = this.#options;
    this.#watching.abort();
    if (!isWatching) return;
    const { signal } = (this.#watching = new AbortController());
    nextChange({ etcd, prefix, fromIndex, signal }).then(
      () => {
        if (!signal.aborted) this.#rounds.wake();
      },
      (error: unknown) => {
        logger.warn('cannot watch the registry; polling instead', {
          error: errorMessage(error),
        });
      },
    );
  }
}

/** etcd's error code for a watch index that is no longer in its history. */
const historyCleared = 401;

/**
 * Resolves on the first change to units or machines at or after `fromIndex`, even a past one, or
 * when `signal` aborts. Ignores a machine marking a unit as launched, because no decision depends
 * on that.
 */
async function nextChange(options: {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly fromIndex: number;
  readonly signal: AbortSignal;
}): Promise<void> {
  const { etcd, prefix, fromIndex: waitIndex } = options;
  const found = new AbortController();
  const signal = AbortSignal.any([options.signal, found.signal]);
  const first = async (directory: string): Promise<void> => {
    const key = `${prefix.replace(/\/*$/, '')}/${directory}`;
    try {
      for await (const { node } of etcd.watch(key, { recursive: true, waitIndex, signal })) {
        if (!node.key.endsWith('/job-state')) return;
      }
    } catch (error) {
      if (!isEtcdError(error, historyCleared)) throw error;
    }
  };
  try {
    await Promise.race([first('job'), first('machines')]);
  } finally {
    found.abort();
  }
}
